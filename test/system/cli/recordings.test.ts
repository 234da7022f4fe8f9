/**
 * A cluster's life at a real terminal. `recordings/` has what each command leaves on the screen. After an intentional
 * change, run this file with SYNOD_RECORDINGS=rewrite, and review the diff.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Incident } from '../../../electron/contract/incidents/incidents.ts';
import type { ClusterView } from '../../../electron/contract/model/model.ts';
import { labRootFor } from '../../../electron/engine/hosts/lab/lab-place.ts';
import { readLabState } from '../../../electron/engine/hosts/lab/lab-state.ts';
import { comparable, recordedEntries, recordingPath } from '../../fixtures/cli/recordings.ts';
import { commandsIn, type RunningCommand, startSynod } from '../../fixtures/cli/synod.ts';
import { LabAddresses } from '../../fixtures/engine/lab-addresses.ts';
import { until } from '../../fixtures/until.ts';
import { noTerminals } from './at-terminal.ts';
import { screenAfter } from './screen.ts';

const isRewriting = process.env['SYNOD_RECORDINGS'] === 'rewrite';
/** What is said only because all hosts are this one machine, which other tests keep busy. It is left out. */
const OF_THIS_MACHINE = /^(?:warning: .* short of CPU\.|note: .* the same machine id:).*\n(?: .*\n)*/gm;
/** A line that may be longer than the terminal is wide. */
const COMMAND = /^ *synod /;

it.for(noTerminals === '' ? [] : [noTerminals])('skipped: %s', (_reason, { skip }) => skip());

describe.runIf(noTerminals === '').each([80, 100])('the CLI output at %i columns', { timeout: 180_000 }, (columns) => {
  let place: string;
  let lab: ReturnType<typeof commandsIn>;
  let commands: ReturnType<typeof commandsIn>;
  let addresses: LabAddresses;
  let serving: RunningCommand;
  const entries: string[] = [];

  interface Expected {
    readonly code?: number;
    /** What is typed at each question. */
    readonly answers?: Record<string, string>;
    /** The output depends on the machine, so it is recorded but not compared. */
    readonly varies?: true;
  }

  async function record(line: string, { code = 0, answers, varies }: Expected = {}) {
    const env = { SYNOD_STATE: join(place, 'state'), COLUMNS: String(columns), TZ: 'UTC', SSH_AUTH_SOCK: '' };
    const screen = await screenAfter(line.replace('orders.backup', join(place, 'b')).split(' '), env, answers);
    const text = `${screen.lines.join('\n')}\n`
      .replace(OF_THIS_MACHINE, '')
      .replaceAll(join(place, 'b'), 'orders.backup');
    const entry = `$ synod ${line}\n${text.replaceAll(place, '/tmp')}`.trimEnd();
    entries.push(entry);
    expect(screen.code, entry).toBe(code);
    const tooWide = screen.lines.filter((one) => one.length > columns && !COMMAND.test(one) && !one.includes(place));
    expect(tooWide).toEqual([]);
    const expected = varies || isRewriting ? [entry] : recordedEntries(columns);
    expect.soft(expected.map(comparable), entry).toContain(comparable(entry));
    return { lines: text.trimEnd().split('\n'), written: screen.written };
  }

  async function succeeds(line: string, where = commands) {
    const { code, result, said } = await where.run(...line.split(' '));
    expect(code, said).toBe(0);
    return result;
  }

  const statusIs = (headline: RegExp, isSettled: (cluster: ClusterView) => boolean = () => true) =>
    until(
      `the status ${headline}`,
      async () => {
        const [cluster] = (await succeeds('status'))['clusters'] as ClusterView[];
        if (cluster === undefined || cluster.nodes.some(({ position }) => position?.lagSlots)) return false;
        return headline.test(cluster.health.headline) && isSettled(cluster);
      },
      90_000,
    );

  beforeAll(async () => {
    place = mkdtempSync(join(tmpdir(), 'sy-screen-'));
    const labPlace = mkdtempSync(join(place, 'l'));
    [lab, commands] = [commandsIn(labPlace), commandsIn(place)];
    await succeeds('lab up --hosts 4', lab);
    addresses = new LabAddresses(join(labPlace, 'state'));
    const { hosts = [], user, clientKeyPath } = (await readLabState(labRootFor(join(labPlace, 'state')))) ?? {};
    for (const [at, host] of hosts.entries()) {
      // At an address of its own, a host can be switched off.
      const { address, port } = await addresses.answersAt(host.name, host.address);
      const login = `--user ${user} --key ${clientKeyPath} --fingerprint ${host.hostKeyFingerprint}`;
      await succeeds(`host add db${at + 1} --address ${address} --port ${port} ${login}`);
    }
    serving = startSynod(['--state', join(place, 'state'), '--json', 'serve']);
    await serving.firstObject;
  }, 180_000);

  afterAll(async () => {
    if (isRewriting) writeFileSync(recordingPath(columns), `${entries.join('\n\n')}\n`);
    serving.process.kill('SIGINT');
    await serving.exited;
    addresses.close();
    await succeeds('lab down --yes', lab);
    for (const one of [lab, commands]) one.close();
    rmSync(place, { recursive: true });
  }, 120_000);

  it('of a host readiness check has the overall result first, and one table for all hosts', async () => {
    const { lines } = await record('host check db1 db2 db3', { varies: true });
    expect(lines[0]).toMatch(/^You can go on: /);
    expect(lines.filter((line) => line.startsWith('verdict '))).toHaveLength(1);
  });

  it('of creating a cluster shows progress, and leaves at most 8 lines', async () => {
    const { lines, written } = await record('cluster create orders --hosts db1,db2,db3');
    expect(written).toContain('✓ Connect (db1, db2, db3)');
    expect(lines[0]).toMatch(/^orders is serving on 3 nodes/);
    expect(lines.length).toBeLessThanOrEqual(8);
  });

  it('of a healthy status has at most 10 lines, and shows Paxos ballots with --verbose', async () => {
    // A busy machine must not cause elections, which would change what the later commands say.
    await succeeds('cluster configure orders --election-timeout 2000 --apply --yes');
    await succeeds('backup test orders');
    await statusIs(/^Ready for writes\.$/, ({ backups }) => Boolean(backups?.lastAtUnixMs));
    const { lines } = await record('cluster status orders');
    expect(lines.length).toBeLessThanOrEqual(10);
    expect((await record('cluster status orders --verbose', { varies: true })).lines.join()).toContain('promised');
  });

  it('of changing a setting has at most 6 lines', async () => {
    const answers = { '[yes/no] ': 'yes' };
    const { lines } = await record('cluster configure orders --backup-every 1h --apply', { answers });
    expect(lines[0]).toBe('backup-every: 6h -> 1h');
    expect(lines.length).toBeLessThanOrEqual(6);
  });

  it('of a needless failover and of a node restart is one line each', async () => {
    await succeeds('failover node-1');
    await statusIs(/^Ready for writes\.$/, ({ nodes }) => nodes[0]?.condition === 'leader');
    expect((await record('failover node-1')).lines).toHaveLength(1);
    expect((await record('node restart node-2')).lines).toHaveLength(1);
  });

  it('of the status advises one next step while a host is dead, and during an outage', async () => {
    await addresses.cutPower('host-3');
    await statusIs(/^Ready for writes, but node-3 does not respond\.$/, ({ wayOut }) =>
      /db3 is up/.test(wayOut?.nextStep ?? ''),
    );
    const impaired = await record('cluster status orders');
    await succeeds('node stop node-2 --yes');
    await statusIs(/^Writes have stopped: node-2 is stopped\.$/, ({ nodes }) => nodes[0]?.condition === 'minority');
    await until('the incident', async () => (await outageId()) !== undefined);
    const stopped = await record('cluster status orders');
    for (const { lines } of [impaired, stopped])
      expect(lines.filter((line) => /^ *next:/.test(line))).toEqual([lines[1]]);
    expect(stopped.lines.join()).not.toMatch(/backup|key|certificate/i);
  });

  async function outageId() {
    const incidents = (await succeeds('incident list'))['incidents'] as Incident[];
    return incidents.find(({ kind }) => kind === 'writesStopped')?.incidentId;
  }

  it('of an incident begins with its title, duration, cause, last error and what to do', async () => {
    const { lines } = await record(`incident show ${await outageId()}`, { varies: true });
    await succeeds('node start node-2');
    expect(lines.slice(0, 7).join('\n')).toMatch(/^Incident .*\nIt began .*\nCause: .*\nLast error .*\nWhat to do: /s);
  });

  it('of a node replacement says what is left on the old host, and names the step at which the cleanup fails', async () => {
    await statusIs(/^Ready for writes/, ({ quorum }) => quorum.working === 2);
    const { lines } = await record('cluster replace-node orders node-3 db4 --yes');
    expect(lines[0]).toMatch(/^node-4 on db4 has replaced node-3/);
    expect(lines.join()).not.toMatch(/SSH|skipped|During the change/);
    const failed = await record('cluster remove-node orders node-3 --yes', { code: 1 });
    await record('host remove db3 --gone --confirm db3');
    expect(failed.lines.slice(0, 5).join('\n')).toMatch(/^synod: .*refused\.\s+host: +db3 .*step: +Connect\s+next: /s);
  });

  it('of a restore and of a destroy has a few lines each', async () => {
    await succeeds(`cluster backup orders --to ${join(place, 'b')}`);
    expect((await record('backup list', { varies: true })).lines[0]).toMatch(/^taken +cluster +revision +size/);
    const restored = await record('cluster restore orders.backup --into orders --confirm orders', { varies: true });
    const outcomeAt = restored.lines.findIndex((line) => line.startsWith('orders serves the backup'));
    expect(restored.lines.slice(0, Math.max(outcomeAt, 0)).join(' ')).toMatch(/would change.*Users and roles/);
    expect(restored.lines.length - outcomeAt).toBeLessThanOrEqual(6);
    const { lines } = await record('cluster destroy orders', { answers: { 'to confirm: ': 'orders' } });
    expect(lines.length).toBeLessThanOrEqual(6);
  });
});
