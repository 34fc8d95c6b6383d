# Who gets the alerts. https://prometheus.io/docs/alerting/latest/configuration/
route:
  receiver: me
  group_by: [alertname]
  group_wait: 5s
  group_interval: 1m
  repeat_interval: 24h
  routes:
    - {receiver: nobody, matchers: [alertname = AlertmanagerSends]}
receivers:
  - name: me
    webhook_configs:
      - url_file: /etc/receiver/secret
        max_alerts: 6  # ntfy refuses a long message
    # For mail, put these lines in the place of the three above.
    #email_configs:
    #  - to: me@example.org
    #    from: me@example.org
    #    smarthost: mail.example.org:587
    #    auth_username: me@example.org
    #    auth_password_file: /etc/receiver/secret
    #    send_resolved: true
  - name: nobody
inhibit_rules:  # one message for a dead machine
  - source_matchers: [alertname = MachineSilent]
    target_matchers: ['alertname =~ "MachineDown|NoMetrics"']
    equal: [node]
