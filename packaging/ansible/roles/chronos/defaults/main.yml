# `node` or `agent`.
chronos_part: agent
# The group of the inventory that has the nodes.
chronos_nodes_group: chronos_nodes

# An apt repository of packaging/repository.sh, and its public key on the controller. Empty: the machine already has a source of the packages.
chronos_repository: ""
chronos_repository_key: ""
# `present`, or `latest` to upgrade.
chronos_state: present

# The name of a node or host. Never change it after the first run.
chronos_name: "{{ inventory_hostname_short | lower }}"

# --- Nodes ---

# A folder on the controller for the authority of the nodes, their keys, the administrator's token and the key for secrets. Back it up.
chronos_secrets: "{{ inventory_dir }}/chronos-secrets"
# Other nodes and agents reach a node at its variable chronos_address: an IPv4 address or a DNS name. Default: ansible_host, or its name.
chronos_raft_port: 7000
chronos_agents_port: 7100
# More keys of chronos.yaml. They override those of the role.
chronos_config: {}
# The users whose commands run outside the sandbox, such as [root, postgres, reports inherited]; see `allow-user` in chronos-setup(8).
# The role revokes all others. null: the node stays as it is.
chronos_node_users: null
# The role runs chronosctl on the nodes with this environment. With HTTPS, set CHRONOSCTL_SERVER and CHRONOSCTL_CA_FILE.
chronos_ctl_environment: {}

# --- Agents ---

# The tags of the host, and the scope that may place jobs on it. They apply when the host joins; later use `chronosctl host update`.
chronos_agent_tags: {}
chronos_agent_for: {}
# The keys `users` and `executors` of agent.yaml, and more keys, such as `proxy`.
chronos_agent_users: [chronos-jobs]
chronos_agent_executors: [shell]
chronos_agent_config: {}
# Whether the cluster may adopt the crontab lines of those users.
chronos_agent_allow_adopt: false
# true: the agent runs all crontabs in place of cron. false: the real cron does. null: the host stays as it is.
chronos_agent_replace_cron: null
# A token of `chronosctl host token create`. Empty: the role makes one on the first node.
chronos_agent_token: ""
