# What `make dist` builds (docs/install.md). It passes VERSION, so no git tag is needed.
version: 2
project_name: quorate
dist: out/dist

before:
  hooks:
    - packaging/manual.sh

env:
  - CGO_ENABLED=0

builds:
  - &program
    id: quorate
    main: ./cmd/quorate
    binary: quorate
    goos: [linux, darwin, windows]
    goarch: [amd64, arm64]
    ignore: [{goos: windows, goarch: arm64}]
    flags: [-trimpath]
    ldflags: [-s -w]
    mod_timestamp: "{{ .CommitTimestamp }}"
  - {<<: *program, id: kraftd, main: ./cmd/kraftd, binary: kraftd, goos: [linux, darwin]}
  - {<<: *program, id: tracegen, main: ./cmd/tracegen, binary: tracegen, goos: [linux, darwin]}
  - {<<: *program, id: registry, dir: impl/registry, main: ./cmd/registry, binary: registry, goos: [linux, darwin]}

archives:
  - formats: [tar.gz]
    allow_different_binary_count: true # on Windows there is quorate alone
    format_overrides: [{goos: windows, formats: [zip]}]
    wrap_in_directory: true
    files:
      - LICENSE
      - NOTICE
      - README.md
      - {src: out/manual/*, dst: manual}
      - {src: packaging/kraftd.service, dst: kraftd.service}
      - {src: packaging/protect-mount-point, dst: protect-mount-point}

checksum:
  name_template: checksums.txt

snapshot:
  version_template: "{{ .Env.VERSION }}"

nfpms:
  - &package
    id: quorate
    package_name: quorate
    ids: [quorate, tracegen]
    formats: [deb, rpm]
    maintainer: The authors of Quorate <quorate@invalid>
    description: KRaft, checked by machine
    homepage: https://github.com/quorate/quorate
    license: Apache-2.0
    contents:
      - {src: out/manual/quorate.1, dst: /usr/share/man/man1/quorate.1}
      - {src: out/manual/tracegen.1, dst: /usr/share/man/man1/tracegen.1}
      - {src: out/manual/quorate.bash, dst: /usr/share/bash-completion/completions/quorate}
      - {src: out/manual/quorate.zsh, dst: /usr/share/zsh/vendor-completions/_quorate}
      - {src: out/manual/quorate.fish, dst: /usr/share/fish/vendor_completions.d/quorate.fish}
  - <<: *package
    id: kraftd
    package_name: kraftd
    ids: [kraftd]
    description: A KRaft controller on Apache Kafka's files and protocol
    contents:
      - {src: out/manual/kraftd.1, dst: /usr/share/man/man1/kraftd.1}
      - {src: out/manual/kraftd.bash, dst: /usr/share/bash-completion/completions/kraftd}
      - {src: out/manual/kraftd.zsh, dst: /usr/share/zsh/vendor-completions/_kraftd}
      - {src: out/manual/kraftd.fish, dst: /usr/share/fish/vendor_completions.d/kraftd.fish}
      - {src: packaging/kraftd.service, dst: /usr/lib/systemd/system/kraftd.service}
      - {src: packaging/protect-mount-point, dst: /usr/lib/kraftd/protect-mount-point, file_info: {mode: 0755}}
      - {dst: /etc/kraftd, type: dir, file_info: {owner: root, group: kraftd, mode: 0750}} # it holds TLS keys
      - {dst: /var/lib/kraftd, type: dir, file_info: {owner: kraftd, group: kraftd, mode: 0750}}
    scripts:
      preinstall: packaging/preinstall.sh

dockers:
  - ids: [kraftd]
    dockerfile: packaging/Dockerfile
    image_templates: ["quorate/kraftd:{{ .Version }}"]
    build_flag_templates: ["--label=org.opencontainers.image.version={{ .Version }}"]

release:
  github: {owner: quorate, name: quorate}
