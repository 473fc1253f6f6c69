---
# A new kit stays here until the play says otherwise. The directory survives a reboot, because backups may already need the kit.
quorate_host_kit: "/var/lib/quorate-new-kit-{{ quorate_cluster }}/{{ quorate_cluster }}.kit"
# The lookup also decrypts a file of ansible-vault.
quorate_saved_kit: "{{ lookup('ansible.builtin.file', quorate_recovery_kit, rstrip=false) }}"
