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
  - from: node_modules/node-linux-${arch}/bin/node
    to: synod/runtime/bin/node
  - from: node_modules/node-linux-${arch}/package.json
    to: synod/runtime/package.json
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
linux:
  category: Development
  synopsis: Console for Paxos clusters over SSH
  description: Provision, operate, break and explain real Paxos clusters from one window.
  target: [deb, rpm, AppImage]
deb:
  packageName: synod
rpm:
  packageName: synod
mac:
  category: public.app-category.developer-tools
  hardenedRuntime: true
  target: [dmg]
win:
  target: [nsis]
nsis:
  oneClick: false
  perMachine: false
