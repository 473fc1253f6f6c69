---
- name: Check the variables
  ansible.builtin.assert:
    that:
      - quorate_cluster is match('[a-z0-9][a-z0-9-]*\\Z')
      - quorate_recovery_kit is abs
      - (quorate_adopt | length > 0) != (quorate_spec | length > 0)
    fail_msg: >-
      Set quorate_cluster to lowercase letters, digits and hyphens, quorate_recovery_kit to an absolute path,
      and either quorate_adopt or quorate_spec. Nothing was changed.
    quiet: true

- name: Inspect the directory of the recovery kit on the controller
  ansible.builtin.stat:
    path: "{{ quorate_recovery_kit | dirname }}"
    follow: true
  delegate_to: localhost
  vars:
    ansible_become: false
  register: quorate_kit_directory

- name: Check that the controller can save a recovery kit
  ansible.builtin.assert:
    that: quorate_recovery_kit is file or quorate_kit_directory.stat.writeable | default(false)
    fail_msg: >-
      Cannot write {{ quorate_recovery_kit }} on the controller. Nothing was changed.
      Run: mkdir -m 700 {{ quorate_recovery_kit | dirname | quote }}
    quiet: true

- name: Install the packages
  ansible.builtin.include_tasks: packages.yml
  when: quorate_packages | length > 0

- name: Protect the cluster
  block:
    - name: Adopt the cluster or apply its spec
      quorate_cluster:
        name: "{{ quorate_cluster }}"
        adopt: "{{ quorate_adopt }}"
        spec: "{{ quorate_spec }}"
        credentials: "{{ quorate_credentials }}"
        new_kit: "{{ quorate_host_kit }}"
        # Only these public lines of the kit are sent to the host.
        saved_kit: >-
          {{ dict(quorate_saved_kit | regex_findall('(?m)^# (fingerprint|backup-recipient|escrow-recipient): ([^ \r\n]+)'))
             if quorate_recovery_kit is exists else omit }}
      register: quorate_protection
  always:
    # A command that fails may already have encrypted backups for a new kit.
    - name: Copy a new recovery kit to the controller
      ansible.builtin.include_tasks: kit.yml

- name: Run the daemon
  quorate_daemon:
    name: "{{ quorate_cluster }}"
    credentials: "{{ quorate_credentials }}"
    kit: "{{ quorate_saved_kit if quorate_protection.needs_identity and quorate_recovery_kit is file else omit }}"
