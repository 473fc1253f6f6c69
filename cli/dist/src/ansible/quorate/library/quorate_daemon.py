#!/usr/bin/python
"""Runs "daemon install", which restarts the daemon, only if the daemon is not installed as it would be."""

import os
import re
import tempfile

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.quorate import STATE, Quorate, read

DOCUMENTATION = """
module: quorate_daemon
short_description: Install and start the daemon
description: A part of the role quorate, and no public interface.
options:
  name: {description: The name of the cluster., type: str, required: true}
  credentials: {description: Environment variables., type: dict, required: true}
  kit: {description: The recovery kit. It is given only if the daemon lacks its backup identity., type: str}
"""


def is_running(module):
    """Returns whether the daemon starts at boot, and has reached each cluster and its store."""
    command = ["systemctl", "show", "quorate", "--property=ActiveState,UnitFileState,StatusText"]
    properties = module.run_command(command, check_rc=True)[1]
    return all(text in properties for text in ("ActiveState=active\n", "UnitFileState=enabled\n", "StatusText=OK: "))


def has_credentials(plan, environment):
    saved = (read("/etc/quorate/store.env") or "").splitlines()
    for name in plan["variables"]:
        value = re.sub(r'[\\"$`]', r"\\\g<0>", environment[name])
        if f'{name}="{value}"' not in saved:
            return False
    return True


def is_current(module, quorate):
    if quorate.program is None or not os.path.isdir(f"{STATE}/clusters/{module.params['name']}") or not is_running(module):
        return False
    plan = quorate.plan("daemon", "install")
    return not plan["changes"] and has_credentials(plan, {**os.environ, **quorate.environment})


def install(quorate, kit):
    if kit is None:
        return quorate.change("daemon", "install")
    # /run is in memory. The daemon keeps only the kit's backup identity.
    with tempfile.NamedTemporaryFile("w", encoding="utf-8", dir="/run", prefix="quorate-", suffix=".kit") as file:
        file.write(kit)
        file.flush()
        return quorate.change("daemon", "install", "--recovery-kit=" + file.name)


def main():
    module = AnsibleModule(
        argument_spec={
            "name": {"type": "str", "required": True},
            "credentials": {"type": "dict", "required": True, "no_log": True},
            "kit": {"type": "str", "no_log": True},
        },
        supports_check_mode=True,
    )
    quorate = Quorate(module)
    if module.params["kit"] is None and is_current(module, quorate):
        module.exit_json(changed=False)
    if module.check_mode:
        module.exit_json(changed=True)
    module.exit_json(changed=True, output=install(quorate, module.params["kit"]))


if __name__ == "__main__":
    main()
