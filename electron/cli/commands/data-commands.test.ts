/** The commands for keys and leases on a bad day, against a real store behind its real API. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createRouterClient } from '@orpc/server';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { NodeUnavailableError } from '../../../cluster-node/server/api/backend/backend.ts';
import { SingleMachinePort } from '../../../test/fixtures/etcd/single-machine-port.ts';
import { partsFor, put } from '../../../test/fixtures/fake-engine/keys.ts';
import { fleetOf } from '../../../test/fixtures/fake-engine/views.ts';
import { createWorld } from '../../../test/fixtures/fake-engine/world.ts';
import type { AuditEntry } from '../../contract/state/audit.ts';
import type { Failure } from '../../contract/model/model.ts';
import { kvHandlers, leaseHandlers } from '../../engine/keys/kv/kv-calls.ts';
import type { KvDeps } from '../../engine/keys/kv/nodes-to-ask.ts';
import { toCliFailure } from '../printing/failure.ts';
import { print, printJson } from '../printing/output.ts';
import { createCliProgram } from '../program.ts';

const joined = vi.hoisted(() => ({ client: {}, isOver: false, pressCtrlC: () => {} }));
vi.mock('../starting/engine.ts', () => ({
  joinOrOpenEngine: () => ({ client: joined.client, close: () => {}, isOver: () => joined.isOver }),
}));
vi.mock('../running/observed.ts', () => ({ awaitObservedCluster: () => fleet.clusters[0] }));
vi.mock('../printing/output.ts');
vi.mock('../starting/terminal.ts', () => ({ isAtTerminal: () => false }));
vi.mock('../starting/signals.ts', () => ({
  markCommandInterrupted: () => {},
  wasInterrupted: () => false,
  onFirstInterrupt: (handle: () => void) => {
    joined.pressCtrlC = handle;
    return () => {};
  },
}));

const fleet = fleetOf(createWorld('healthy', Date.now()));
const { argv } = process;
let node: SingleMachinePort;
let folder: string;
let deps: KvDeps;
let close: () => Promise<void>;
/** Runs after the engine has done a call, before its answer arrives. */
let beforeAnswer: (call: string | undefined) => void;

beforeEach(async () => {
  [node, folder, beforeAnswer] = [new SingleMachinePort(), mkdtempSync(join(tmpdir(), 'synod-kv-')), () => {}];
  const served = await partsFor(node);
  ({ close, deps } = served);
  const keys = createRouterClient(kvHandlers(served.deps), {
    interceptors: [(call) => call.next().finally(() => beforeAnswer(call.path[0]))],
  });
  joined.client = { keys, leases: createRouterClient(leaseHandlers(served.deps)), fleet: { get: () => fleet } };
  joined.isOver = false;
  for (const value of ['good', 'bad']) await put(node, 'limits', value);
});
afterEach(async () => {
  process.argv = argv;
  rmSync(folder, { recursive: true });
  await close();
});

/** null: it succeeded. */
function failureOf(command: string): Promise<Failure | null> {
  process.argv = ['node', 'synod', '--state', folder, ...command.split(' ')];
  return createCliProgram('0', {})
    .parseAsync()
    .then(() => null, toCliFailure);
}

function valueNow(): string {
  const { keys } = node.machine;
  return Buffer.from(keys.versions.value(keys.latest(Buffer.from('limits')))).toString();
}

it('`kv find --deleted` says that it can find deleted keys only back to the last compaction', async () => {
  expect(await failureOf('kv find --deleted')).toBeNull();
  expect(vi.mocked(print).mock.calls.flat(2)).toContain('No matching key was deleted since the last compaction.');
});

it('if the response to `kv restore` is lost, the suggested retry cannot revert the restore', async () => {
  beforeAnswer = (call) => {
    if (call !== 'restore') return;
    joined.isOver = true;
    throw new Error('the socket is closed');
  };
  const failure = await failureOf('kv restore limits --yes');
  expect([failure?.kind, valueNow()]).toEqual(['consoleEnded', 'good']);
  [joined.isOver, beforeAnswer] = [false, () => {}];
  const advised = /kv restore .*$/.exec(failure?.nextStep ?? '')?.[0] ?? '';
  expect([(await failureOf(advised))?.kind, valueNow()]).toEqual(['changedSince', 'good']);
});

it.each([
  ['kv versions limits', true],
  ['lease show 7', true],
  ['kv restore limits --yes', false],
  ['lease revoke 7 --yes', false],
])(
  'without a quorum, `%s` suggests a stale read with --as-known-by only if it is a read',
  async (command, isOffered) => {
    node.failure = new NodeUnavailableError('noLeader', false);
    const failure = await failureOf(command);
    expect([failure?.kind, failure?.nextStep.includes('--as-known-by')]).toEqual(['noAnswer', isOffered]);
  },
);

it('an interrupted `kv export` leaves no file behind', async () => {
  beforeAnswer = () => joined.pressCtrlC();
  expect(await failureOf(`kv export --out ${join(folder, 'keys.json')}`)).toMatchObject({ kind: 'interrupted' });
  expect(readdirSync(folder)).toEqual([]);
});

it.each(['694d875696c18a0b', '0x694D875696C18A0B', '7587869753155357195'])('`lease show` accepts %s', async (id) => {
  await node.propose({ kind: 'leaseGrant', request: { ID: 7587869753155357195n, TTL: 30n } });
  expect(await failureOf(`lease show ${id}`)).toBeNull();
});

/** The command that follows these words in an advice. */
const commandAfter = (lead: string, advice = '') => new RegExp(`${lead}: .*?(kv .*)`).exec(advice)?.[1] ?? '';

/** For a command that only shows its preview. */
async function advisedBy(command: string): Promise<string> {
  await failureOf(command);
  expect(process.exitCode).toBe(2);
  process.exitCode = undefined;
  return commandAfter('To run it', (vi.mocked(print).mock.lastCall as [string[]])[0].join());
}

/** Writes "worse" a minute ago, after a recorded write two minutes before that. */
async function recordMistake(): Promise<void> {
  node.recordChanges = true;
  for (const [value, agoMs] of [
    ['fine', 180_000],
    ['worse', 60_000],
  ] as const) {
    node.nowUnixMs = () => Date.now() - agoMs;
    await put(node, 'limits', value);
  }
  node.nowUnixMs = Date.now;
}

it('a read with --at returns a key as it was at that time, and fails for a time before the oldest stored revision', async () => {
  await recordMistake();
  await failureOf('kv get limits --at 2m --json');
  expect(vi.mocked(printJson).mock.lastCall).toMatchObject([{ found: { value: btoa('fine') } }]);
  expect(await failureOf('kv list --at 1h')).toMatchObject({ kind: 'noSuchRevision' });
});

it('`kv undo` without --yes only previews, and suggests a command that will not revert writes made after the preview', async () => {
  await recordMistake();
  const advised = await advisedBy('kv undo lim --to 2m');
  expect([advised, valueNow()]).toEqual([expect.stringMatching(/--to 20\S+Z --seen 5 --yes$/), 'worse']);
  await put(node, 'limits', 'later');
  await failureOf(advised);
  expect(valueNow()).toBe('later');
});

it('`kv undo` ignores --yes and suggests an absolute time if a relative one such as "30s" reaches back before an earlier undo', async () => {
  await recordMistake();
  expect([await failureOf('kv undo lim --to 2m --yes'), valueNow()]).toEqual([null, 'fine']);
  vi.spyOn(deps.audit, 'during').mockReturnValue([{ kind: 'keysUndo', title: 'Undo' } as AuditEntry]);
  expect([await advisedBy('kv undo lim --to 30s --yes'), valueNow()]).toEqual([
    expect.stringMatching(/--to 20/),
    'fine',
  ]);
});

it('`kv undo --help` warns against running the command again with a relative time, in the same words as the manual', () => {
  let help = '';
  const program = createCliProgram('0', { writeOut: (text) => (help += text) });
  const below = ({ commands }: typeof program, name: string) => commands.find((one) => one.name() === name) ?? program;
  below(below(program, 'kv'), 'undo').outputHelp();
  const page = readFileSync(join(import.meta.dirname, '../../../docs/operating/data.md'), 'utf8');
  const [advice = 'no advice'] = /^If an undo is interrupted.*/m.exec(page.replaceAll('`', '')) ?? [];
  expect(help.replaceAll('\n', ' ')).toContain(advice);
  expect(help).not.toContain('safe to run the command again');
});

it('an interrupted `kv undo` prints working commands to continue it and to revert it', async () => {
  beforeAnswer = (call) => call === 'undo' && joined.pressCtrlC();
  const stopped = await failureOf('kv undo --revision 3 --yes');
  expect([stopped?.kind, valueNow()]).toEqual(['interrupted', 'good']);
  beforeAnswer = () => {};
  expect(await failureOf(`${commandAfter('To continue', stopped?.nextStep)} --json`)).toBeNull();
  const back = commandAfter('To revert the partial undo', stopped?.nextStep);
  expect(vi.mocked(printJson).mock.lastCall).toMatchObject([{ undoCommand: expect.stringContaining(back) as string }]);
  expect([await failureOf(`${back} --yes`), valueNow()]).toEqual([null, 'bad']);
});

it('`kv undo` is refused if every key that it would revert has been written again since', async () => {
  expect([(await failureOf('kv undo --revision 2 --yes'))?.kind, valueNow()]).toEqual(['refused', 'bad']);
});

it.each(['kv changes', 'kv versions limits', 'kv undo other/ --to 2m'])(
  '%s shows a time with its zone',
  async (line) => {
    await recordMistake();
    vi.mocked(print).mockClear();
    expect(await failureOf(line)).toBeNull();
    expect(JSON.stringify(vi.mocked(print).mock.calls)).toMatch(/ \d\d:\d\d:\d\d (UTC|[+-]\d\d:\d\d)/);
  },
);
