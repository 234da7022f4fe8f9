/** The commands for keys and leases on a bad day, against a real store behind its real API. */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createRouterClient } from '@orpc/server';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { NodeUnavailableError } from '../../../cluster-node/api/port.ts';
import { SingleMachinePort } from '../../../test/etcd/single-machine-port.ts';
import { partsFor, put } from '../../../test/fixtures/fake-engine/keys.ts';
import { fleetOf } from '../../../test/fixtures/fake-engine/views.ts';
import { createWorld } from '../../../test/fixtures/fake-engine/world.ts';
import type { Failure } from '../../contract/model.ts';
import { kvHandlers, leaseHandlers } from '../../engine/changes/kv/kv-calls.ts';
import { failureIn } from '../context.ts';
import { createProgram } from '../program.ts';

const joined = vi.hoisted(() => ({ client: {}, isOver: false, pressCtrlC: () => {} }));
vi.mock('../engine.ts', () => ({
  joinOrOpenEngine: () => ({ client: joined.client, close: () => {}, isOver: () => joined.isOver }),
}));
vi.mock('../observed.ts', () => ({ observedCluster: () => fleet.clusters[0] }));
vi.mock('../output.ts');
vi.mock('../terminal.ts', () => ({ isAtTerminal: () => false }));
vi.mock('../signals.ts', () => ({
  interrupt: () => {},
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
let close: () => Promise<void>;
/** Runs after the engine has done a call, before its answer arrives. */
let beforeAnswer: (call: string | undefined) => void;

beforeEach(async () => {
  [node, folder, beforeAnswer] = [new SingleMachinePort(), mkdtempSync(join(tmpdir(), 'synod-kv-')), () => {}];
  const served = await partsFor(node);
  ({ close } = served);
  const kv = createRouterClient(kvHandlers(served.parts), {
    interceptors: [(call) => call.next().finally(() => beforeAnswer(call.path[0]))],
  });
  joined.client = { kv, leases: createRouterClient(leaseHandlers(served.parts)), fleet: { get: () => fleet } };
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
  return createProgram('0', {})
    .parseAsync()
    .then(() => null, failureIn);
}

function valueNow(): string {
  const { keys } = node.machine;
  return Buffer.from(keys.versions.value(keys.latest(Buffer.from('limits')))).toString();
}

it('advises no command that undoes a restore whose answer was lost with the console', async () => {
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
])('without a majority, %s offers to read from one node only if it can', async (command, isOffered) => {
  node.failure = new NodeUnavailableError('noLeader', false);
  const failure = await failureOf(command);
  expect([failure?.kind, failure?.nextStep.includes('--as-known-by')]).toEqual(['noAnswer', isOffered]);
});

it('leaves nothing of an export that is stopped', async () => {
  beforeAnswer = () => joined.pressCtrlC();
  expect(await failureOf(`kv export --out ${join(folder, 'keys.json')}`)).toMatchObject({ kind: 'interrupted' });
  expect(readdirSync(folder)).toEqual([]);
});

it.each(['694d875696c18a0b', '0x694D875696C18A0B', '7587869753155357195'])('finds the lease %s', async (id) => {
  await node.propose({ kind: 'leaseGrant', request: { ID: 7587869753155357195n, TTL: 30n } });
  expect(await failureOf(`lease show ${id}`)).toBeNull();
});
