- name: Install the packages of an agent
  ansible.builtin.apt:
    name: "{{ ['chronos-agent'] + chronos_agent_executors | intersect(['container', 'mqtt', 'sql']) | map('regex_replace', '^', 'chronos-executor-') | list }}"
    state: "{{ chronos_state }}"

- name: Look for the host's key
  ansible.builtin.stat: {path: /var/lib/chronos-agent/identity, get_checksum: false}
  register: chronos_identity_

- name: Join the cluster
  ansible.builtin.include_tasks: join.yml
  when: not chronos_identity_.stat.exists

# `proxy` may hold a password. node.yml says why it goes through JSON.
- name: Write agent.yaml
  ansible.builtin.copy:
    dest: /etc/chronos/agent.yaml
    content: >-
      # Ansible writes this file.

      {{ {'users': chronos_agent_users, 'executors': chronos_agent_executors, 'allow_adopt': chronos_agent_allow_adopt | bool} | combine(chronos_agent_config) | to_json | from_json | to_nice_yaml(indent=2) }}
    mode: "0600"
  diff: false
  notify: Reload the agent

- name: Start the agent
  ansible.builtin.systemd: {name: chronos-agent, state: started, enabled: true}

- name: Apply the changes
  ansible.builtin.meta: flush_handlers

- name: Wait for the link
  ansible.builtin.command: chronos agent status
  register: chronos_status_
  until: chronos_status_.rc == 0
  retries: 60
  delay: 1
  changed_when: false

- name: Run the crontabs in place of cron
  ansible.builtin.command: {cmd: chronos agent replace-cron, creates: /var/lib/chronos-agent/replace-cron}
  when: chronos_agent_replace_cron is not none and chronos_agent_replace_cron | bool

- name: Give the crontabs back to cron
  ansible.builtin.command: {cmd: chronos agent replace-cron --undo, removes: /var/lib/chronos-agent/replace-cron}
  when: chronos_agent_replace_cron is not none and not chronos_agent_replace_cron | bool
