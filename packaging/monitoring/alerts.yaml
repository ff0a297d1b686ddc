# Prometheus rules for kraftd. Scrape each quorum as one job, or in its own namespace. During a migration, include
# the JMX exporters of Kafka's controllers in that job.
groups:
  - name: kraftd
    rules:
      # A target is a controller if a label says so, or if it has served a controller's metrics. Prometheus keeps the
      # last sample of a deleted pod for two scrapes, so a shorter wait would report an ordinary restart.
      - alert: KraftdDown
        expr: |
          up == 0 and (up{job=~".*kraftd.*"} or up{app_kubernetes_io_name="kraftd"} or up{container="kraftd"})
          or up == 0 and on (job, instance) last_over_time(quorate_incarnation[24h])
          or up == 0 and on (namespace, job, pod) last_over_time(quorate_incarnation{pod!=""}[24h])
        for: 4m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not serve its metrics."
          description: "Read its log, or run quorate doctor on it."
      # Discovery drops a pod that has no address, so no other rule notices if all of them are gone.
      - alert: KraftdAbsent
        expr: |
          count by (namespace, job) (last_over_time(quorate_incarnation[24h]))
            unless count by (namespace, job) (quorate_incarnation or quorate_not_voting)
          or absent(last_over_time(quorate_incarnation[24h]) or quorate_not_voting)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "No controller of the quorum serves metrics."
          description: "Check that its pods are scheduled. If the quorum was removed on purpose, silence this alert for a day."
      - alert: KraftdNotVoting
        expr: quorate_not_voting == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} should be a voter, but is not."
          description: "Its log gives the remedy, and /readyz/voter the reason."
      - alert: KraftdImpaired
        expr: quorate_impaired == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is impaired: {{ $labels.cause }}."
          description: "Its log has the details. Restart no other controller meanwhile. See docs/repair.md."
      - alert: KraftdFilesRepaired
        # A repair at startup is no increase: the series begins with it, or the last process had as many.
        expr: |
          increase(quorate_repairs_total[1h]) + increase(quorate_restored_files_total[1h]) > 0
          or quorate_repairs_total + quorate_restored_files_total > 0
            and (changes(quorate_incarnation[1h]) > 0 or quorate_incarnation unless quorate_incarnation offset 1h)
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has repaired damaged files."
          description: "Nothing was lost, but its disk may be failing. See docs/repair.md."
      # Open connections outlive a certificate, so an expired one may show only at the next restart or election.
      - alert: KraftdCertificateExpiring
        expr: quorate_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A certificate of {{ $labels.instance }}, listener {{ $labels.listener }}, has less than 14 days left."
          description: "Its log names the certificate. Renew it, and restart no controller once it has expired. See docs/security.md."
      - alert: KraftdNoLeader
        expr: max by (namespace, job) (kafka_controller_kafkacontroller_activecontrollercount) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The quorum has no leader."
          description: "/readyz of each controller names the cause. See docs/doctor.md."
      # A new leader counts only after two minutes, when the last sample of a deleted leader's pod has expired.
      - alert: KraftdSeveralLeaders
        expr: |
          sum by (namespace, job) (
            kafka_controller_kafkacontroller_activecontrollercount
            and kafka_controller_kafkacontroller_activecontrollercount offset 2m == 1
          ) > 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} controllers lead at once, so there is more than one quorum."
          description: "Stop the newer one. See docs/doctor.md."
      # This counts the voters that have the records committed a minute ago. States are unreliable: a voter
      # that is cut off alternates between follower and prospective.
      - alert: KraftdVoterMissing
        expr: |
          count by (namespace, job) (
            kafka_server_raftmetrics_high_watermark
              >= on (namespace, job) group_left () max by (namespace, job) (kafka_server_raftmetrics_high_watermark offset 1m)
            unless on (namespace, job, instance) kafka_server_raftmetrics_current_state{current_state="observer"})
          < max by (namespace, job) (kafka_server_raftmetrics_number_of_voters)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Only {{ $value }} voters take part in the quorum."
          description: "kraftd quorum describe --replication shows which are missing."
      # A pod that is replaced has a new address and so new series. The changes are therefore counted per quorum.
      - alert: KraftdFrequentElections
        expr: changes(max by (namespace, job) (kafka_server_raftmetrics_current_epoch)[15m:]) > 4
        labels: {severity: warning}
        annotations:
          summary: "The leader has changed {{ $value }} times in 15 minutes."
          description: "Compare disk and network latency with the timeouts in docs/configuration.md."
      - alert: KraftdSlowRequests
        expr: |
          histogram_quantile(0.9, sum by (namespace, job, instance, request, le) (
            rate(quorate_request_duration_seconds_bucket{request!~"Fetch.*|AddRaftVoter"}[5m]))) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A tenth of the {{ $labels.request }} requests at {{ $labels.instance }} take more than a second."
          description: "Check the disks of the voters, and the network between them."
      - alert: KraftdClientsRefused
        expr: increase(quorate_refused_total{reason=~"authentication|principal|connections"}[5m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps refusing clients: {{ $labels.reason }}."
          description: "The node's log names the clients. See docs/security.md."
      - alert: KraftdBrokerRefused
        expr: increase(quorate_request_errors_total{request="BrokerRegistration", error!="NOT_CONTROLLER"}[3m]) > 0
        for: 4m
        labels: {severity: warning}
        annotations:
          summary: "A broker cannot register: {{ $labels.error }}."
          description: "The leader's log names the broker."
      - alert: KraftdBrokerFenced
        expr: |
          kafka_controller_kafkacontroller_fencedbrokercount > 0
          and kafka_controller_kafkacontroller_activecontrollercount == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} brokers are fenced."
          description: "Start them, or unregister those that were permanently removed."
      - alert: KraftdPartitionsOffline
        expr: |
          kafka_controller_kafkacontroller_offlinepartitionscount > 0
          and kafka_controller_kafkacontroller_activecontrollercount == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions have no leader."
          description: "quorate metadata explains why. See docs/doctor.md."
      - alert: KraftdUncleanElection
        expr: |
          increase(kafka_controller_controllerstats_uncleanleaderelections_total[10m]) > 0
          and kafka_controller_kafkacontroller_activecontrollercount == 1
        labels: {severity: critical}
        annotations:
          summary: "A replica that was not in sync became a leader, so messages may be lost."
          description: "quorate metadata names the partitions. See docs/doctor.md."
