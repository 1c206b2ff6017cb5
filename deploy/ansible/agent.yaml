# Installs, upgrades or removes the node agent on all hosts of an inventory: docs/agent.md#with-ansible
- name: The node agent of 5-Spot
  hosts: all
  become: true
  gather_facts: false
  vars:
    agent_state: present # or absent
    agent_archive: 5spot-agent.pyz # from `5spot-agent pack`, in the current folder
    agent_options: "" # of `5spot-agent install`, such as --metrics-port=9581
    agent_command: "{{ {'present': 'install ' ~ agent_options, 'absent': 'uninstall'}[agent_state] }}"
    # The command changes only what differs. These values show whether it has changed anything.
    agent_summary: >-
      systemctl show --property=InvocationID,UnitFileState 5spot-reclaim-agent 5spot-owner-first;
      cksum /usr/local/bin/5spot-agent /etc/5spot/reclaim.toml /etc/NetworkManager/dispatcher.d/*/5spot || true
  tasks:
    - name: Check the variables
      ansible.builtin.assert:
        that: agent_state in ['present', 'absent'] and agent_archive | realpath is file
        fail_msg: "agent_state must be present or absent, and this must have run: 5spot-agent pack {{ agent_archive }}"
        quiet: true
      run_once: true

    - name: Read the state of the agent
      ansible.builtin.shell: "{{ agent_summary }}"
      register: before
      changed_when: false

    - name: Run the archive
      ansible.builtin.script:
        cmd: "{{ agent_archive | realpath | quote }} {{ agent_command }}"
        executable: python3
      register: ran
      changed_when: false

    - name: Report whether the agent has changed
      ansible.builtin.shell: "{{ agent_summary }}"
      register: after
      changed_when: after.stdout != before.stdout

    - name: Show what the agent says
      ansible.builtin.debug:
        msg: "{{ ran.stdout_lines + ran.stderr_lines | reject('search', 'onnection to .* closed') | list }}"
      when: after is changed or 'Warning:' in ran.stdout ~ ran.stderr
