import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pino } from 'pino';
import { expect, it, onTestFinished, vi } from 'vitest';
import { HostRegistry } from '../../../electron/engine/hosts/registry/hosts.ts';
import { PromptQueue } from '../../../electron/engine/hosts/registry/prompts.ts';
import { memorySecretStore } from '../../../electron/engine/hosts/registry/secrets.ts';
import { localSshConfigEnvironment } from '../../../electron/engine/hosts/ssh/config/world.ts';
import { failureOf } from '../../../electron/engine/state/failures/failure.ts';
import { FleetStore } from '../../../electron/engine/state/store/store.ts';
import { freePorts } from '../../fixtures/free-ports.ts';

it('a host is reached at its new address even if a connection was attempted during the change', async () => {
  const home = mkdtempSync(join(tmpdir(), 'sy-moving-'));
  const store = new FleetStore({ path: join(home, 'fleet.db'), clock: Date.now });
  const hosts = new HostRegistry({
    store,
    prompts: new PromptQueue(),
    world: localSshConfigEnvironment({ home }),
    secrets: memorySecretStore(),
    knownHostsPath: join(home, 'known_hosts'),
    labKnownHostsPath: null,
    nodePath: process.execPath,
    log: pino({ level: 'silent' }),
    clock: Date.now,
  });
  onTestFinished(() => {
    hosts.close();
    store.close();
    rmSync(home, { recursive: true });
  });
  // Nothing listens on either port, so an attempt that reaches the network is refused.
  const [before = 0, after = 0] = await freePorts(2);
  const login = { name: 'db1', address: '127.0.0.1', user: 'ops', auth: { kind: 'password' } } as const;
  const { hostId } = await hosts.add({ ...login, port: before });
  const connect = () => hosts.connection(hostId).catch(failureOf);
  vi.spyOn(hosts.targets, 'keepKeys').mockImplementation(async () => void (await connect()));

  await hosts.move(hostId, { ...login, port: after });
  expect(await connect()).toMatchObject({ kind: 'refused' });
});
