# The packaged desktop app. Nothing here is fetched at start: runtime for hosts, bundle and renderer travel inside.
appId: org.synod.console
productName: Synod
copyright: Synod contributors
directories:
  output: release
  buildResources: electron/desktop/resources
files:
  - dist/desktop/**
  - dist/app/**
  - package.json
  - "!node_modules/**/*"
extraResources:
  - from: dist/node
    to: synod/node
  - from: dist/cli
    to: synod/cli
  - from: dist/lab
    to: synod/lab
  # For the browser window that stands in where the system forbids Electron's sandbox.
  - from: dist/app
    to: synod/app
  - from: dist/history
    to: synod/history
  - from: dist/simulator
    to: synod/simulator
  - from: dist/build.json
    to: synod/build.json
  - from: dist/NOTICES.txt
    to: synod/NOTICES.txt
  - from: LICENSE
    to: synod/LICENSE
  - from: electron
    to: synod/electron
    filter: [cli/launch.js, cli/starting/launcher-line.js, build/sources.js]
  - from: electron/desktop/resources
    to: synod/bin
    filter: [synod, synod.cmd]
# Adds the Node runtimes, or fails.
afterPack: electron/build/after-pack.ts
asar: true
# Links to a screen open the application.
protocols:
  - name: Synod screen
    schemes: [synod]
npmRebuild: false
electronFuses:
  runAsNode: false
  enableCookieEncryption: true
  enableNodeOptionsEnvironmentVariable: false
  enableNodeCliInspectArguments: false
  enableEmbeddedAsarIntegrityValidation: true
  onlyLoadAppFromAsar: true
  grantFileProtocolExtraPrivileges: false
  # The fuses break Electron's signature. Without a certificate nothing else renews it, and Apple's processors demand one.
  resetAdHocDarwinSignature: true
linux:
  category: Development
  syncDesktopName: true
  synopsis: Console for Paxos clusters over SSH
  description: Provision, operate, break and explain real Paxos clusters from one window.
  # An example. Packagers give their own: -c.linux.maintainer=… -c.extraMetadata.homepage=…
  maintainer: Synod contributors <synod@example.org>
  target: [deb, rpm, tar.gz]
deb:
  packageName: synod
  packageCategory: admin
  afterInstall: electron/desktop/resources/after-install.sh
  afterRemove: electron/desktop/resources/after-remove.sh
  depends:
    - libasound2t64 | libasound2
    - libatspi2.0-0
    - libgbm1
    - libgtk-3-0
    - libnotify4
    - libnss3
    - libsecret-1-0
    - libstdc++6
    - libudev1
    - xdg-utils
  recommends: [openssh-client]
  fpm:
    - electron/desktop/resources/usr-bin-synod=/usr/bin/synod
    - dist/cli/completion.bash=/usr/share/bash-completion/completions/synod
    - dist/cli/completion.fish=/usr/share/fish/vendor_completions.d/synod.fish
    - dist/cli/completion.zsh=/usr/share/zsh/vendor-completions/_synod
    - dist/NOTICES.txt=/usr/share/doc/synod/copyright
rpm:
  packageName: synod
  afterInstall: electron/desktop/resources/after-install.sh
  afterRemove: electron/desktop/resources/after-remove.sh
  # Libraries by their own names, which are the same in Fedora, RHEL and SUSE.
  depends:
    - libasound.so.2()(64bit)
    - libatspi.so.0()(64bit)
    - libgbm.so.1()(64bit)
    - libgtk-3.so.0()(64bit)
    - libnotify.so.4()(64bit)
    - libnss3.so()(64bit)
    - libsecret-1.so.0()(64bit)
    - libstdc++.so.6()(64bit)
    - libudev.so.1()(64bit)
    - xdg-utils
  fpm:
    - electron/desktop/resources/usr-bin-synod=/usr/bin/synod
    - dist/cli/completion.bash=/usr/share/bash-completion/completions/synod
    - dist/cli/completion.fish=/usr/share/fish/vendor_completions.d/synod.fish
    - dist/cli/completion.zsh=/usr/share/zsh/site-functions/_synod
mac:
  category: public.app-category.developer-tools
  hardenedRuntime: true
  # These are programs for Linux, and their digests must not change.
  signIgnore: [/synod/hosts/, /synod/node/]
  extendInfo:
    NSLocalNetworkUsageDescription: Synod reaches your hosts over SSH.
  target: [dmg]
win:
  target: [nsis]
nsis:
  oneClick: false
  perMachine: false
