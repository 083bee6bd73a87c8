- hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: group ops
      group: { name: ops, gid: 3000 }
    - name: user dave
      user: { name: dave, uid: 2050, shell: /bin/bash, groups: [ops, sudo], append: true }
    - name: user erin
      user: { name: erin, uid: 2051, shell: /bin/bash, groups: [ops], append: true }
    - name: folders for keys
      file: { path: '/home/{{ item }}/.ssh', state: directory, owner: '{{ item }}', mode: '0700' }
      loop: [dave, erin]
    - name: keys
      copy:
        {
          src: /srv/key.pub,
          dest: '/home/{{ item }}/.ssh/authorized_keys',
          owner: '{{ item }}',
          mode: '0600',
        }
      loop: [dave, erin]
    - name: rule of the group sudo
      copy:
        {
          content: "%sudo ALL=(ALL) NOPASSWD: ALL\n",
          dest: /etc/sudoers.d/admins,
          mode: '0440',
          validate: visudo -cf %s,
        }
    - name: rule of erin
      copy:
        {
          content: "erin ALL=(ALL) NOPASSWD: ALL\n",
          dest: /etc/sudoers.d/erin,
          mode: '0440',
          validate: visudo -cf %s,
        }
    - name: packages
      apt: { name: [cron, site-tools], update_cache: '{{ not ansible_check_mode }}' }
    - name: no passwords for sshd
      lineinfile:
        { path: /etc/ssh/sshd_config, regexp: '^#?PasswordAuthentication ', line: PasswordAuthentication no }
      notify: restart sshd
    - name: limits
      lineinfile: { path: /etc/security/limits.conf, line: '* soft memlock unlimited' }
    - name: options of cron
      copy: { content: "EXTRA_OPTS=\"-L 15\"\n", dest: /etc/default/cron }
    - name: services
      systemd: { name: '{{ item }}', enabled: true, state: started }
      loop: [cron, ssh]
  handlers:
    - name: restart sshd
      systemd: { name: ssh, state: restarted }
