"""Runs Quorate for the role's modules.

The credentials are a module argument, because Ansible prints a task's `environment` with -vvv and sudo logs it.
"""

import json
import os

STATE = "/var/lib/quorate"


def read(path):
    """Returns the text of a file, or None if it does not exist."""
    try:
        with open(path, encoding="utf-8") as file:
            return file.read()
    except FileNotFoundError:
        return None


class Quorate:
    """The program on the host. It never waits for input."""

    def __init__(self, module):
        self.module = module
        if os.geteuid() != 0:
            module.fail_json(msg="The role needs root. Nothing was changed. Set become: true.")
        self.program = module.get_bin_path("quorate", required=not module.check_mode, opt_dirs=["/usr/local/bin"])
        self.environment = {name: str(value) for name, value in module.params["credentials"].items()}
        self.environment["QUORATE_HOME"] = STATE

    def run(self, *arguments):
        """Returns the exit code, the standard output and the standard error of a command."""
        return self.module.run_command([self.program, *arguments], environ_update=self.environment, expand_user_and_vars=False)

    def plan(self, *arguments):
        """Returns the result of a dry run. In check mode, its warnings are the only ones that the operator gets."""
        code, output, messages = self.run(*arguments, "--dry-run", "--output=json")
        if code != 0:
            self.fail(arguments, code, messages, changed=False)
        if self.module.check_mode:
            self.warn(messages)
        return json.loads(output)

    def change(self, *arguments):
        """Runs a command, and returns its output. --yes confirms no weakening; only --confirm does."""
        code, output, messages = self.run(*arguments, "--yes")
        if code != 0:
            # Codes 2, 6 and 7 are refusals.
            self.fail(arguments, code, output + messages, changed=code not in (2, 6, 7))
        self.warn(messages)
        return (messages + output).splitlines()

    def warn(self, messages):
        for line in messages.splitlines():
            if line.startswith("warning: "):
                self.module.warn("Quorate: " + line[len("warning: ") :])

    def fail(self, arguments, code, output, changed):
        outcome = {
            3: "completed, but needs your attention",
            7: "needs a confirmation that the role never gives; check the change, and run the command on the host",
        }.get(code, "failed")
        self.module.fail_json(
            msg=f"quorate {' '.join(arguments[:2])} {outcome} (exit code {code}):\n{output}",
            cmd=["quorate", *arguments],
            rc=code,
            changed=changed,
        )
