# One task restarts and waits, so that `throttle` keeps the next node running meanwhile. Ansible also runs a task on the other nodes after it has
# failed on one. So each node first checks that all members are there.
- name: Restart the node
  ansible.builtin.script: restart-node.sh {{ chronos_name | quote }}
  environment: "{{ chronos_ctl_environment }}"
  throttle: 1
  when: chronos_started_.status.ActiveState == "active" # before this run

# apt upgrades it together with the node, and was not allowed to restart it.
- name: Restart the agent of the node
  ansible.builtin.shell: "! systemctl is-active -q chronos-agent || systemctl restart chronos-agent"

- name: Reload the node
  ansible.builtin.systemd: {name: chronos, state: reloaded}

- name: Reload the agent
  ansible.builtin.systemd: {name: chronos-agent, state: reloaded}
