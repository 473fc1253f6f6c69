---
- name: Check whether the host has a recovery kit
  ansible.builtin.stat:
    path: "{{ quorate_host_kit }}"
  register: quorate_new_kit

- name: Report that the recovery kit would be saved
  ansible.builtin.debug:
    msg: "Would {{ 'copy' if quorate_keep_kit_on_host | bool else 'move' }} {{ quorate_host_kit }} to the controller."
  changed_when: true
  when:
    - quorate_new_kit.stat.exists and ansible_check_mode
    - not (quorate_keep_kit_on_host | bool and quorate_recovery_kit is file)

- name: Save the recovery kit
  when: quorate_new_kit.stat.exists and not ansible_check_mode
  vars:
    quorate_kit_text: "{{ quorate_kit_file.content | b64decode }}"
    quorate_spare_path: "{{ quorate_recovery_kit }}.{{ quorate_new_kit.stat.checksum[:12] }}"
  block:
    - name: Read the recovery kit
      ansible.builtin.slurp:
        src: "{{ quorate_host_kit }}"
      register: quorate_kit_file
      no_log: true

    # The throttle keeps two hosts from choosing the same path.
    - name: Save the recovery kit unless the controller has one
      ansible.builtin.copy:
        content: "{{ quorate_kit_text }}"
        dest: "{{ quorate_recovery_kit }}"
        mode: "0600"
        force: false
      delegate_to: localhost
      vars:
        ansible_become: false
      throttle: 1
      diff: false
      no_log: true

    - name: Compare the two recovery kits
      ansible.builtin.set_fact:
        quorate_kit_copy: "{{ quorate_recovery_kit if quorate_saved_kit == quorate_kit_text else quorate_spare_path }}"
      no_log: true

    - name: Save a different recovery kit under another name
      ansible.builtin.copy:
        content: "{{ quorate_kit_text }}"
        dest: "{{ quorate_kit_copy }}"
        mode: "0600"
        force: false
      delegate_to: localhost
      vars:
        ansible_become: false
      diff: false
      no_log: true
      when: quorate_kit_copy != quorate_recovery_kit

    - name: Write the copy to the controller's disk
      ansible.builtin.command:
        argv: [sync, "{{ quorate_kit_copy }}", "{{ quorate_kit_copy | dirname }}"]
      delegate_to: localhost
      vars:
        ansible_become: false
      changed_when: false

    - name: Verify the copy
      ansible.builtin.assert:
        that: lookup('ansible.builtin.file', quorate_kit_copy, rstrip=false) | checksum == quorate_new_kit.stat.checksum
        fail_msg: "{{ quorate_kit_copy }} differs from the recovery kit, which stays in {{ quorate_host_kit }}. Rename the copy, and run the play again."
        quiet: true

    - name: Delete the recovery kit on the host
      ansible.builtin.file:
        path: "{{ quorate_host_kit | dirname }}"
        state: absent
      when: not quorate_keep_kit_on_host | bool

    - name: Report two different recovery kits
      ansible.builtin.fail:
        msg: >-
          The host had another recovery kit than {{ quorate_recovery_kit }}, which is unchanged. That kit is now {{ quorate_kit_copy }}.
          Keep both files, and set quorate_recovery_kit to the one that passes: quorate dr drill --recovery-kit FILE
          {{ '(then replace or delete ' ~ quorate_host_kit ~ ' on the host)' if quorate_keep_kit_on_host | bool else '' }}
      when: quorate_kit_copy != quorate_recovery_kit
