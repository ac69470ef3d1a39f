- name: List the users whose commands run outside the sandbox
  ansible.builtin.command: chronos-setup allow-user
  register: chronos_allowed_
  changed_when: false
  check_mode: false

- name: Revoke the other users
  ansible.builtin.command:
    argv: [chronos-setup, deny-user, "{{ item.split()[0] }}"]
  loop: "{{ chronos_allowed_.stdout_lines | difference(chronos_node_users_) }}"
  register: chronos_denied_
  changed_when: true

# deny-user also revokes the other names of an account, and a removal of the package turns the socket off, of which the list warns.
- name: Allow the users
  ansible.builtin.command:
    argv: "{{ ['chronos-setup', 'allow-user'] + item.replace(' inherited', ' --inherited').split() }}"
  loop: "{{ chronos_node_users_ }}"
  when: item not in chronos_allowed_.stdout_lines or chronos_denied_ is changed or chronos_allowed_.stderr | length > 0
  changed_when: true
