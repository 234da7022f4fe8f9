/**
 * A made-up SSH host that asks: for a password, for answers, for a passphrase by knowing one key only, and by its sudo. Its sudo,
 * systemctl and id are scripts in its own folder, so that nothing on this computer is changed whatever is answered.
 */
import { once } from 'node:events';
import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { type AddressInfo, connect } from 'node:net';
import { join } from 'node:path';
import ssh2, { type AuthContext } from 'ssh2';
import { serveLabSshSession } from '../../../electron/engine/hosts/lab/host-session.ts';
import { hostKeyFingerprint } from '../../../electron/engine/hosts/ssh/basics/known-hosts.ts';
import { generateSshKeyPair } from '../../../electron/engine/hosts/ssh/keys/key-pair.ts';

export interface AskingHost {
  readonly port: number;
  /** "SHA256:…" */
  readonly fingerprint: string;
  close(): void;
}

const scripts = {
  // An ordinary login, whoever runs the tests.
  id: 'case "$1" in -u) echo 1000 ;; *) exec /usr/bin/id "$@" ;; esac',
  sudo: `case "$1" in -n) echo 'sudo: a password is required' >&2; exit 1 ;; esac
IFS= read -r password
[ "$password" = right-for-sudo ] || { echo 'Sorry, try again.' >&2; exit 1; }
while [ "$1" != -- ]; do shift; done; shift
exec "$@"`,
  // A clock service that is installed, and runs once it was enabled.
  systemctl: `case "$*" in
  'is-active --quiet systemd-timesyncd') [ -e "$HOME/enabled" ] ;;
  'list-unit-files systemd-timesyncd.service --no-legend') echo 'systemd-timesyncd.service disabled' ;;
  'enable --now systemd-timesyncd.service') touch "$HOME/enabled" ;;
  *) exit 1 ;;
esac`,
  timedatectl: 'echo yes',
};

/** `accepts`: whether that is enough to log in. */
export async function startAskingHost(home: string, accepts: (context: AuthContext) => void): Promise<AskingHost> {
  const bin = join(home, 'bin');
  mkdirSync(bin, { recursive: true });
  for (const [name, lines] of Object.entries(scripts)) {
    writeFileSync(join(bin, name), `#!/bin/sh\n${lines}\n`);
    chmodSync(join(bin, name), 0o755);
  }
  const environment = { HOME: home, PATH: `${bin}:/usr/bin:/bin`, SHELL: '/bin/sh' };
  const hostKey = generateSshKeyPair();
  const server = new ssh2.Server({ hostKeys: [hostKey.private] }, (client) => {
    client.on('error', () => {});
    client.on('authentication', accepts);
    // As a jump host, to other hosts of the test.
    client.on('tcpip', (accept, _reject, { destPort }) => {
      const onward = connect(destPort, '127.0.0.1').on('error', () => {});
      const channel = accept().on('error', () => {});
      channel.pipe(onward).pipe(channel);
    });
    client.on('session', (accept) => serveLabSshSession(accept(), { home, environment }));
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const wireKey = Buffer.from(hostKey.public.split(' ')[1] ?? '', 'base64');
  const { port } = server.address() as AddressInfo;
  return { port, fingerprint: hostKeyFingerprint(wireKey), close: () => server.close() };
}
