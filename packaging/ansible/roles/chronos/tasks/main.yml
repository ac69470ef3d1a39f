- name: Add the repository
  ansible.builtin.include_tasks: repository.yml
  when: chronos_repository | length > 0

- name: Set up the {{ chronos_part }}
  ansible.builtin.include_tasks: "{{ chronos_part }}.yml"
