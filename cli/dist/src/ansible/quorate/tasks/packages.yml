---
# The copies stay, so that the next run does not transfer them again.
- name: Copy the packages
  ansible.builtin.copy:
    src: "{{ item }}"
    dest: /var/cache/quorate-packages/
    mode: "0644"
    directory_mode: "0755"
  loop: "{{ quorate_packages }}"
  diff: false
  register: quorate_copies

- name: Install the copies
  ansible.builtin.apt:
    deb: "/var/cache/quorate-packages/{{ item.item | basename }}"
  loop: "{{ quorate_copies.results }}"
  loop_control:
    label: "{{ item.item | basename }}"
  when: not (ansible_check_mode and item is changed)
