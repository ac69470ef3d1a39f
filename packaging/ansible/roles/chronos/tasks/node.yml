- name: Make the secrets on the controller
  ansible.builtin.command:
    argv: [sh, "{{ role_path }}/files/make-secrets.sh", "{{ chronos_secrets }}", "{{ chronos_name }}"]
  delegate_to: localhost
  become: false
  throttle: 1
  register: chronos_made_
  changed_when: chronos_made_.stdout | length > 0

# The package must not start the service: a new node would found a cluster of its own, and an upgrade would restart all nodes at once.
- name: Install the packages of a node
  ansible.builtin.apt:
    name: [chronos, chronosctl]
    state: "{{ chronos_state }}"
    policy_rc_d: 101
  notify: [Restart the node, Restart the agent of the node]

- name: Install certificates, keys and the administrator's token
  ansible.builtin.copy:
    src: "{{ chronos_secrets }}/{{ item.src }}"
    dest: /etc/chronos/{{ item.dest }}
    group: "{{ item.group | default('chronos') }}"
    mode: "0640"
  loop:
    - {src: ca.crt, dest: ca.crt}
    - {src: "nodes/{{ chronos_name }}.crt", dest: server.crt}
    - {src: "nodes/{{ chronos_name }}.key", dest: server.key}
    - {src: secrets.key, dest: secrets.key}
    - {src: admin.token, dest: admin.token, group: chronos-admin}
  loop_control: {label: "{{ item.dest }}"}
  diff: false
  notify: Reload the node

- name: Let the node accept that token
  ansible.builtin.lineinfile:
    path: /etc/chronos/tokens
    regexp: "^admin:"
    line: "admin:{{ lookup('file', chronos_secrets + '/admin.token') | hash('sha256') }}"
    create: true
    group: chronos
    mode: "0640"
  no_log: true
  notify: Reload the node

# chronos_config may hold a secret. Before ansible-core 2.19, only to_json decrypts a value from a vault.
- name: Write chronos.yaml
  ansible.builtin.copy:
    dest: /etc/chronos/chronos.yaml
    content: "# Ansible writes this file.\n{{ chronos_node_yaml_ | combine(chronos_config, recursive=true) | to_json | from_json | to_nice_yaml(indent=2) }}"
    group: chronos
    mode: "0640"
    validate: chronos config validate -f %s
  diff: false
  notify: Restart the node

# All at once, because a new cluster needs all its nodes.
- name: Start the node
  ansible.builtin.systemd: {name: chronos, state: started, enabled: true, daemon_reload: true}
  register: chronos_started_

- name: Wait until the node is a member of a cluster with a leader
  ansible.builtin.command: chronosctl cluster status -o json
  environment: "{{ chronos_ctl_environment }}"
  vars:
    chronos_states_: "{{ (chronos_cluster_.stdout | from_json).peers | items2dict(key_name='id', value_name='state') }}"
  register: chronos_cluster_
  until: chronos_cluster_.rc == 0 and "Leader" in chronos_states_.values() and chronos_states_.get(chronos_name) in ["Leader", "Follower"]
  retries: 120
  delay: 1
  changed_when: false

- name: Apply the changes
  ansible.builtin.meta: flush_handlers

- name: Set the users whose commands run outside the sandbox
  ansible.builtin.include_tasks: users.yml
  when: chronos_node_users is not none
