/**
 * Hardened hosts: one session per connection, no SFTP, no forwarding, no root login, sudo that needs a terminal, umask
 * 0077, a noexec /tmp and slow logins. A cluster is created and destroyed over both SSH transports.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { previewChange, runChange } from '../../../electron/contract/change-kinds.ts';
import { destroyCluster } from '../../fixtures/engine/changes.ts';
import {
  buildResources,
  type EngineUnderTest,
  makeStateDir,
  startEngine,
  succeeded,
} from '../../fixtures/engine/engine-under-test.ts';
import { slowTimeouts } from '../../fixtures/light.ts';
import { PASSWORD, STRICT } from '../../lab/host-options.ts';
import { type Lab, startLab } from '../../lab/lab.ts';
import { labObstacle } from '../../lab/obstacle.ts';

const obstacle = labObstacle();

describe.skipIf(obstacle !== null)(`hosts with hardened SSH (skipped: ${obstacle})`, { timeout: 240_000 }, () => {
  const stateDir = makeStateDir();
  let lab: Lab;
  let under: EngineUnderTest;
  const hostIds: string[] = [];

  beforeAll(async () => {
    lab = await startLab({ hosts: [STRICT, STRICT, STRICT] });
    // This one has only gzip and sha256sum for uploads.
    await lab.host(3).root('rm /usr/bin/zstd /usr/bin/openssl');
    under = await startEngine(stateDir, await buildResources(join(stateDir, 'dist')), slowTimeouts);
    for (const [at, { address, sshPort: port, keyPath }] of lab.hosts.entries()) {
      const auth = { kind: 'key' as const, path: keyPath };
      const transport = at === 1 ? ('openssh' as const) : ('builtin' as const);
      const added = await under.client.hosts.add({ name: `s${at + 1}`, address, port, user: 'ops', auth, transport });
      const fingerprint = added.reachability.offeredKey?.fingerprint ?? '';
      const { hostId } = await under.client.hosts.trustKey({ hostId: added.hostId, fingerprint });
      await under.client.hosts.provideSecret({ hostId, secret: PASSWORD, purpose: 'sudo' });
      hostIds.push(hostId);
    }
  }, 15 * 60_000);
  afterAll(async () => {
    await under.engine.close();
    await lab.down();
    rmSync(stateDir, { recursive: true, force: true });
  });

  it.for(['home', 'system'] as const)(
    'run a cluster in %s mode, and return to their original state when it is destroyed',
    async (place) => {
      const capture = `find /home/ops /tmp /opt /etc/synod /var/lib/synod /etc/systemd/system -xdev -printf '%p %y %m %u:%g\\n' 2>/dev/null | sort; cat /etc/passwd`;
      const captures = () => Promise.all(lab.hosts.map((host) => host.root(capture)));
      const before = await captures();
      const request = { name: `vault-${place}`, hostIds, peerPort: null, clientPort: null, place };
      const started = await runChange(under.client, { kind: 'clusterCreate', ...request });
      const { outcome } = await succeeded(under.client, started.operationId);
      expect(outcome).toMatch(/ is serving on 3 nodes/);
      const { clusterId } = started;
      expect(await previewChange(under.client, { kind: 'clusterApply', cluster: clusterId })).toMatchObject({
        changes: 0,
        refusals: [],
      });
      const gone = await succeeded(
        under.client,
        (await destroyCluster(under.client, { clusterId, name: request.name })).operationId,
      );
      expect(gone.outcome).toMatch(/\S+, \S+ and \S+ match their state before the installation/);
      expect(await captures()).toEqual(before);
    },
  );
});
