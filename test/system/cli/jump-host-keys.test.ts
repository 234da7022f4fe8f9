/** Imports hosts behind a jump host whose key is unknown. Each advised command is run exactly as printed. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import type { Failure } from '../../../electron/contract/model/model.ts';
import { type AskingHost, startAskingHost } from './asking-host.ts';
import { isBuilt, startSynod } from '../../fixtures/cli/synod.ts';

let folder: string;
let gate: AskingHost;
let behind: AskingHost;
beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'sy-jump-'));
  [gate, behind] = (await Promise.all(
    ['gate', 'behind'].map((name) => startAskingHost(join(folder, name), (context) => context.accept())),
  )) as [AskingHost, AskingHost];
  mkdirSync(join(folder, '.ssh'));
  const at = ({ port }: AskingHost) => ` HostName 127.0.0.1\n Port ${port}\n User ops\n`;
  writeFileSync(join(folder, '.ssh/config'), `Host behind\n${at(behind)} ProxyJump gate\nHost gate\n${at(gate)}`);
});
afterEach(() => {
  gate.close();
  behind.close();
  rmSync(folder, { recursive: true });
});

async function synod(...words: string[]) {
  const environment = { HOME: folder, SYNOD_STATE: join(folder, 'state'), SSH_AUTH_SOCK: '' };
  const command = startSynod(['--json', ...words], environment);
  const answer = await command.firstObject;
  await command.exited;
  return answer as { ok: boolean; error?: Failure; results?: { alias: string; failure: Failure | null }[] };
}

/** The words of the command that a next step ends with, as a shell reads them. */
function advised({ nextStep }: Failure): string[] {
  const command = /matches: synod (.*?)(?: \(the next question .*)?$/.exec(nextStep)?.[1] ?? '';
  return execFileSync('sh', ['-c', `printf '%s\\n' ${command}`], { encoding: 'utf8' })
    .trim()
    .split('\n');
}

it.skipIf(!isBuilt)(
  'a host import names the jump host with the unknown key, and the advised commands add the host',
  async () => {
    const { ok, results } = await synod('host', 'import', '--all');
    const first = results?.find(({ alias }) => alias === 'behind')?.failure;
    expect(ok).toBe(false);
    expect(first?.message).toContain(`key of the jump host gate (ops@127.0.0.1:${gate.port}) is ${gate.fingerprint}`);
    if (!first) return;
    const { error } = await synod(...advised(first));
    expect(error).toMatchObject({ kind: 'hostKeyUnknown' });
    expect(error?.message).toContain(`key of behind is ${behind.fingerprint}`);
    if (!error) return;
    expect(await synod(...advised(error))).toMatchObject({ ok: true, host: { reachability: { state: 'reachable' } } });
  },
  60_000,
);

it.skipIf(!isBuilt)(
  'an Ansible import names the jump host with the unknown key, and adds no host twice',
  async () => {
    rmSync(join(folder, '.ssh/config'));
    const inventory = join(folder, 'hosts.ini');
    const lines = [
      '[db]',
      `db[1:2].example ansible_host=127.0.0.1 ansible_port=${behind.port}`,
      'localhost ansible_connection=local',
      '[web]',
      'web1 ansible_host="{{ elsewhere }}"',
      '[all:vars]',
      'ansible_user=ops',
      'ansible_password=hunter2',
      `ansible_ssh_common_args='-o StrictHostKeyChecking=no -J ops@127.0.0.1:${gate.port}'`,
    ];
    writeFileSync(inventory, lines.join('\n'));
    const refused = await synod('host', 'import', '--inventory', inventory, '--group', 'db');
    expect(refused.results?.map(({ alias }) => alias)).toEqual(['db1.example', 'db2.example']);
    const first = refused.results?.[0]?.failure;
    expect(first?.message).toContain(gate.fingerprint);
    const { error } = await synod(...(first ? advised(first) : []));
    expect(error?.message).toContain(`key of db1-example is ${behind.fingerprint}`);
    expect(await synod(...(error ? advised(error) : []))).toMatchObject({ ok: true });
    await synod('host', 'remove', 'db1-example');
    const all = await synod('host', 'import', '--inventory', inventory, '--all');
    const host = { name: 'db1-example', via: `ops@127.0.0.1:${gate.port}`, reachability: { state: 'reachable' } };
    expect(all).toMatchObject({
      ok: false,
      results: [
        { alias: 'db1.example', host, isNew: true },
        { alias: 'db2.example', host: { name: host.name }, isNew: false },
        { alias: 'web1', failure: { kind: 'badInventory', line: 5 } },
      ],
    });
    expect(JSON.stringify([refused, all])).not.toContain('hunter2');
  },
  120_000,
);
