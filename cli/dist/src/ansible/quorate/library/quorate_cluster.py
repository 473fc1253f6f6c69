#!/usr/bin/python
"""Adopts or creates a cluster, and changes it only if a dry run finds a difference."""

import copy
import json
import os

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.quorate import STATE, Quorate, read

DOCUMENTATION = """
module: quorate_cluster
short_description: Adopt a cluster or apply its spec
description: A part of the role quorate, and no public interface.
options:
  name: {description: The name of the cluster., type: str, required: true}
  adopt: {description: Options of C(cluster adopt)., type: dict, required: true}
  spec: {description: The C(spec) section. It applies if O(adopt) is empty., type: dict, required: true}
  credentials: {description: Environment variables., type: dict, required: true}
  new_kit: {description: The file for the kit of a cluster that has none., type: str, required: true}
  saved_kit: {description: The public lines of the kit on the controller., type: dict}
"""

# No option here confirms a weakening or trusts other backups. A store's options are allowed too.
ADOPT_OPTIONS = "discover ssh ssh-key endpoints cacert cert key user password-file installation repair store".split()
STORE_OPTIONS = ("s3-", "azure-")

# The conditions for which "cluster adopt" exits with 3. They last until the operator restores or accepts the loss.
OTHER_ETCD = ("HistoryLost", "MinorityServing")


class Cluster:
    """One cluster in the host's state directory.

    A kit can make an adoption a takeover, so Quorate gets a kit only while the cluster has none. Afterward, the
    recipients come from the state's record of the kit, and the controller does not have to keep the file.
    """

    def __init__(self, module):
        self.module = module
        self.quorate = Quorate(module)
        self.name = module.params["name"]
        self.new_kit = module.params["new_kit"]
        self.output = []

    def record(self, name):
        return json.loads(read(f"{STATE}/clusters/{self.name}/{name}") or "{}")

    def state(self):
        """Returns the lifecycle state, or None if the cluster is not registered."""
        return self.record("record.json").get("state")

    def kit(self):
        """Returns the public facts of the cluster's kit, which are empty if it has none."""
        return self.record("records/recovery-kit.json")

    def refuse(self, problem, remedy):
        self.module.fail_json(msg=f"{problem}. The cluster, its backups and the kit are unchanged. {remedy}")

    def check_state(self):
        if self.state() not in (None, "BOOTSTRAPPING", "ACTIVE"):
            self.refuse(
                f'Cluster "{self.name}" was destroyed or forgotten, or is being restored ({self.state()})',
                f"Run on the host: quorate cluster status -c {self.name}",
            )

    def check_kit(self):
        saved, own = self.module.params["saved_kit"], self.kit()
        if self.state() is None and (saved is not None or self.new_kit_is_complete()):
            self.refuse(
                f'A recovery kit exists, but this host has no cluster "{self.name}", and the role never takes over backups',
                "For a new cluster, set quorate_recovery_kit to a new file. If the manager was lost, copy the kit to the"
                " host, and run there: quorate dr recover-manager --recovery-kit FILE. If etcd was lost too, follow"
                " /usr/share/doc/quorate/docs/guide/fresh-installation.md.",
            )
        if saved is None:
            if own and not os.path.exists(self.new_kit):
                self.module.warn(f'The recovery kit of cluster "{self.name}" is not on this controller. No new kit is created.')
        elif not own or (saved.get("backup-recipient"), saved.get("escrow-recipient")) != (own["backupRecipient"], own["escrowRecipient"]):
            self.refuse(
                f'The file in quorate_recovery_kit is not the recovery kit of cluster "{self.name}"',
                "Keep that file, and set quorate_recovery_kit to the cluster's kit, or to a file that does not exist.",
            )
        elif saved.get("fingerprint") != own["fingerprint"]:
            self.module.warn(f'The recovery kit of cluster "{self.name}" on this controller is outdated. Replace it with the updated kit.')

    def new_kit_is_complete(self):
        return "\n# fingerprint: " in (read(self.new_kit) or "")

    def plan(self, *arguments):
        """Returns the dry run of change(). Without the kit that change() adds, a new bucket would be refused."""
        kit = [] if self.kit() else [f"--recovery-kit={self.module.tmpdir}/{self.name}.kit"]
        return self.quorate.plan(*arguments, *kit)

    def change(self, *arguments):
        """Runs a command unless this is check mode. The command writes the kit if the cluster has none."""
        if self.module.check_mode:
            return
        if self.kit():
            self.output += self.quorate.change(*arguments)
            return
        directory = os.path.dirname(self.new_kit)
        os.makedirs(directory, mode=0o700, exist_ok=True)
        try:
            self.output += self.quorate.change(*arguments, "--recovery-kit=" + self.new_kit)
        finally:
            # Without a registered cluster, nothing is encrypted for these keys. The next run would refuse them.
            if self.state() is None and os.path.exists(self.new_kit) and not self.new_kit_is_complete():
                os.remove(self.new_kit)
            if not os.listdir(directory):
                os.rmdir(directory)

    def adopt_command(self):
        command = ["cluster", "adopt", "--cluster=" + self.name]
        for option, value in self.module.params["adopt"].items():
            if option not in ADOPT_OPTIONS and not option.startswith(STORE_OPTIONS):
                self.refuse(f"quorate_adopt cannot have the option {option}", f"Use only {', '.join(ADOPT_OPTIONS)}, s3-* and azure-*.")
            if value is False:
                self.refuse(
                    f"quorate_adopt cannot turn off the option {option}, because an adoption keeps earlier settings",
                    "Remove the option. To turn a setting off, use quorate_spec.",
                )
            if value is True:
                command.append(f"--{option}")
            elif isinstance(value, list):
                command.append(f"--{option}={','.join(value)}")
            else:
                command.append(f"--{option}={value}")
        return command

    def adopt(self):
        """Returns whether the adoption has changed anything, or would."""
        command = self.adopt_command()
        if self.state() is None:
            self.change(*command)
            return True
        changes = self.plan(*command)["changes"]
        self.output += map(describe, changes)
        lacks_kit = not self.kit()
        if lacks_kit:
            self.change("cluster", "apply", "--cluster=" + self.name)
        if changes or self.has_new_password():
            self.change(*command)
            return True
        return lacks_kit

    def has_new_password(self):
        """Returns whether the saved password differs, which a dry run does not report."""
        given = self.quorate.environment.get("ETCDCTL_PASSWORD")
        saved = read(f"{STATE}/clusters/{self.name}/password")
        return given is not None and saved is not None and saved.rstrip("\n") != given

    def write_spec(self):
        """Writes the spec with the kit's recipients, and returns the file. It stays, because Quorate's advice names it."""
        spec, kit = copy.deepcopy(self.module.params["spec"]), self.kit()
        if kit:
            for section, recipient in (("encryption", kit["backupRecipient"]), ("escrow", kit["escrowRecipient"])):
                recipients = spec.setdefault("backup", {}).setdefault(section, {}).setdefault("recipients", [])
                if recipient not in recipients:
                    recipients.append(recipient)
        document = {"apiVersion": "quorate.dev/v1", "kind": "EtcdCluster", "metadata": {"name": self.name}, "spec": spec}
        text = json.dumps(document, indent=2, ensure_ascii=False) + "\n"
        directory = self.module.tmpdir if self.module.check_mode else "/etc/quorate"
        path = f"{directory}/{self.name}.ansible.yaml"
        os.makedirs(directory, exist_ok=True)
        # The arguments of a hook may be secret. An earlier version of the role has left the file readable.
        os.close(os.open(path, os.O_WRONLY | os.O_CREAT, 0o600))
        os.chmod(path, 0o600)
        if read(path) != text:
            with open(path, "w", encoding="utf-8") as file:
                file.write(text)
        return path

    def apply(self):
        """Returns whether the spec has changed anything, or would."""
        verb = "apply" if self.state() == "ACTIVE" else "create"
        command = ["cluster", verb, "--cluster=" + self.name, "--file=" + self.write_spec()]
        if verb == "apply":
            plan = self.plan(*command)
            if not plan["changes"] and self.kit():
                if steps(plan):
                    self.module.warn(f"{self.describe_drift(plan)}. {self.drift_remedy()}")
                return False
            if steps(plan):
                self.check_drift()
            self.output += [describe(change) for change in plan["changes"]] + steps(plan)
        self.change(*command)
        # A new kit adds its recipients.
        self.write_spec()
        return True

    def check_drift(self):
        """Refuses steps that the playbook does not ask for.

        "cluster apply" is an operator's decision, which starts stopped members and overrides a pause. A play may run unattended.
        """
        plan = self.quorate.plan("cluster", "apply", "--cluster=" + self.name)
        if steps(plan):
            self.refuse(self.describe_drift(plan), self.drift_remedy())

    def describe_drift(self, plan):
        return f'Cluster "{self.name}" differs from its stored spec, and the role never repairs it ({"; ".join(steps(plan))})'

    def drift_remedy(self):
        return f"Check these steps, and run on the host: quorate cluster apply -c {self.name}"

    def check_history(self, changed):
        """Fails while etcd is not the one in the backups, so that a second run cannot hide exit code 3."""
        command = ["cluster", "status", "--cluster=" + self.name]
        code, output, messages = self.quorate.run(*command, "--output=json")
        conditions = json.loads(output or "{}").get("conditions")
        if conditions is None:
            self.quorate.fail(command, code, messages, changed)
        if any(condition["reason"] in OTHER_ETCD for condition in conditions):
            code, output, messages = self.quorate.run(*command)
            self.module.fail_json(msg=f"This etcd does not have the data in the backups:\n{output}{messages}", rc=code, changed=changed)


def steps(plan):
    return [step["step"] for step in plan.get("steps", [])]


def describe(change):
    return f"{change['field']}: {change.get('before')} -> {change.get('after')}"


def main():
    module = AnsibleModule(
        argument_spec={
            "name": {"type": "str", "required": True},
            "adopt": {"type": "dict", "required": True},
            "spec": {"type": "dict", "required": True},
            "credentials": {"type": "dict", "required": True, "no_log": True},
            "new_kit": {"type": "str", "required": True},
            "saved_kit": {"type": "dict"},
        },
        supports_check_mode=True,
    )
    cluster = Cluster(module)
    cluster.check_state()
    cluster.check_kit()
    if cluster.quorate.program is None:
        module.exit_json(changed=True, needs_identity=False)
    was_active, had_kit = cluster.state() == "ACTIVE", bool(cluster.kit())
    changed = cluster.adopt() if module.params["adopt"] else cluster.apply()
    if was_active:
        cluster.check_history(changed)
    needs_identity = not had_kit or not os.path.exists(f"{STATE}/identities/{cluster.name}.txt")
    module.exit_json(changed=changed, output=cluster.output, needs_identity=needs_identity)


if __name__ == "__main__":
    main()
