/**
 * `npm run bench -- import [--hosts 1000] [--runs 3]`: the time for each host of `host import --all`, with that many hosts and
 * with a tenth of them. Each host has a file that ~/.ssh/config includes, a line in known_hosts, and a user on one SSH server
 * on loopback. Prints JSON.
 */
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import ssh2 from 'ssh2';
import * as z from 'zod';
import { serveSession } from '../../../electron/engine/hosts/lab/host-session.ts';
import { newKeyPair } from '../../../electron/engine/hosts/ssh/keys/key-pair.ts';
import { startSynod } from '../../fixtures/cli/synod.ts';
import { median } from '../node/figures.ts';

const hostKey = newKeyPair();
const optionsSchema = z.object({
  hosts: z.coerce.number().int().min(10).default(1000),
  runs: z.coerce.number().int().min(1).default(3),
});
const addedSchema = z.array(z.object({ isNew: z.literal(true) }));

export async function benchImport(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({ args: [...args], options: { hosts: { type: 'string' }, runs: { type: 'string' } } });
  const { hosts, runs } = optionsSchema.parse(values);
  const [few, many]: [number[], number[]] = [[], []];
  for (let run = 0; run < runs; run++) {
    few.push(await msForEach(Math.round(hosts / 10)));
    many.push(await msForEach(hosts));
  }
  const [ofTenthMs, ofAllMs] = [median(few), median(many)];
  process.stdout.write(`${JSON.stringify({ hosts, ofTenthMs, ofAllMs, ratio: ofAllMs / ofTenthMs })}\n`);
}

async function msForEach(hosts: number): Promise<number> {
  const folder = mkdtempSync(join(tmpdir(), 'sy-import-'));
  const server = serverIn(folder);
  try {
    await once(server.listen(0, '127.0.0.1'), 'listening');
    writeConfiguration(join(folder, '.ssh'), hosts, (server.address() as AddressInfo).port);
    const beganMs = performance.now();
    const environment = { HOME: folder, SYNOD_STATE: join(folder, 'state'), SSH_AUTH_SOCK: '' };
    const command = startSynod(['--json', 'host', 'import', '--all'], environment);
    await command.exited;
    addedSchema.length(hosts).parse((await command.firstObject)['results']);
    return (performance.now() - beganMs) / hosts;
  } finally {
    server.close();
    rmSync(folder, { recursive: true });
  }
}

/** Each login gets a home of its own, so that it counts as another host. */
function serverIn(folder: string): ssh2.Server {
  return new ssh2.Server({ hostKeys: [hostKey.private] }, (client) => {
    const home = mkdtempSync(join(folder, 'home-'));
    const environment = { HOME: home, PATH: '/usr/bin:/bin', SHELL: '/bin/sh' };
    client.on('error', () => {});
    client.on('authentication', (context) => context.accept());
    client.on('session', (accept) => serveSession(accept(), { home, environment }));
  });
}

function writeConfiguration(folder: string, hosts: number, port: number): void {
  const names = Array.from({ length: hosts }, (_, at) => `db${at}`);
  mkdirSync(join(folder, 'hosts'), { recursive: true });
  writeFileSync(join(folder, 'config'), 'Include hosts/*\n');
  writeFileSync(join(folder, 'known_hosts'), names.map((name) => `${name} ${hostKey.public}\n`).join(''));
  for (const name of names) {
    const block = `Host ${name}\n HostName 127.0.0.1\n Port ${port}\n User ${name}\n HostKeyAlias ${name}\n`;
    writeFileSync(join(folder, 'hosts', name), block);
  }
}
