import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { pino } from 'pino';
import { afterEach, describe, expect, it } from 'vitest';
import { idleNodeSample } from '../../../../cluster-node/shared/contract/calls/sample-under-test.ts';
import { SshError } from '../ssh/basics/ssh-error.ts';
import type { AgentChannel } from './agent-link.ts';
import type { AgentState, ReceivedNodeEvents, ReceivedSample } from './agent-session.ts';
import { AgentPool, agentTarget } from './agents.ts';
import { LineReader } from './line-reader.ts';

const hostId = 'h-00000001';
const nodeId = 'n-00000001';
const target = agentTarget(
  { hostId, name: 'alpha' },
  { runtimeVersion: '24.1.0', releaseVersion: '0.1.0', place: 'home' },
);
const hello = { kind: 'hello', protocolVersion: 1, version: '0.1.0', hostname: 'fake', pid: 7 };
const sample = (capturedAtUnixMs: number) => ({
  kind: 'sample',
  sample: {
    capturedAtUnixMs,
    host: {
      uptimeSeconds: 1,
      cpuRatio: 0.5,
      cpuCount: 2,
      load1: 1,
      memoryTotalBytes: null,
      memoryAvailableBytes: null,
      pressure: { cpu: null, memory: null, io: null },
      networkReceiveBytesPerSecond: null,
      networkSendBytesPerSecond: null,
      disks: [],
      hardware: null,
      drives: null,
    },
    nodes: [],
  },
});

/** A channel whose agent is played by the test, line by line. By itself, it only answers questions about its clock. */
class FakeAgent {
  readonly channel: AgentChannel;
  readonly #out = new PassThrough();
  readonly #requests: { id: number; call: string }[] = [];
  #wake: (() => void) | null = null;

  constructor() {
    const stdin = new PassThrough();
    const reader = new LineReader(1 << 20);
    stdin.on('data', (chunk: Buffer) => {
      for (const line of reader.push(chunk)) {
        const request = JSON.parse(line) as { id: number; call: string };
        if (request.call === 'clock')
          this.say({ kind: 'reply', id: request.id, ok: true, result: { unixMs: 1_005_000 } });
        else this.#requests.push(request);
      }
      this.#wake?.();
    });
    this.channel = { stdin, stdout: this.#out, stderr: new PassThrough() };
  }

  say(...messages: unknown[]): void {
    for (const message of messages) this.sayRaw(`${JSON.stringify(message)}\n`);
  }

  sayRaw(text: string): void {
    this.#out.write(text);
  }

  end(): void {
    this.#out.end();
  }

  async request(): Promise<{ id: number; call: string }> {
    while (this.#requests.length === 0)
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    return this.#requests.shift()!;
  }
}

/** Agents that get the channels in `script`, in this order. The clock stands still, and delays take no time. */
function fleet(script: (FakeAgent | Error)[], clock = () => 1_000_000) {
  const states: AgentState[] = [];
  const samples: ReceivedSample[] = [];
  const events: ReceivedNodeEvents[] = [];
  const waits: number[] = [];
  const heard = { wake: () => {} };
  const warnings: string[] = [];
  let opened = 0;
  const agents = new AgentPool({
    open: async (_target, signal) => {
      const fake = script[opened++];
      if (fake instanceof Error) throw fake;
      if (fake) return fake.channel;
      if (opened <= script.length + 1) throw new Error('no route to host');
      return new Promise<never>((_, reject) => signal.addEventListener('abort', () => reject(signal.reason)));
    },
    log: pino({ level: 'warn' }, { write: (line) => warnings.push(line) }),
    clock,
    hostOf: (id) => (id === 'n-cloned00' ? 'h-original' : undefined),
    delay: async (milliseconds) => void waits.push(milliseconds),
  });
  agents.listen({
    onSample: (received) => (samples.push(received), heard.wake()),
    onNodeEvents: (received) => (events.push(received), heard.wake()),
    onState: (_, state) => (states.push(state), heard.wake()),
  });
  const until = async (ready: () => boolean) => {
    while (!ready())
      await new Promise<void>((resolve) => {
        heard.wake = resolve;
      });
  };
  agents.attach(target);
  return { agents, states, samples, events, waits, warnings, until };
}

describe("the admin console's session with its monitoring agent on a host", () => {
  let open: AgentPool | null = null;
  afterEach(() => open?.close());

  it("accepts a status report in which one node's metrics are invalid, as if that node had not answered", async () => {
    const fake = new FakeAgent();
    const { agents, samples, until } = fleet([fake]);
    open = agents;
    const service = { nodeId, state: 'running', pid: 7, restarts: 0, reason: null };
    const { serving: _, ...incomplete } = { ...idleNodeSample, nodeId };
    const withNode = (node: object) => ({
      kind: 'sample',
      sample: { ...sample(1_005_000).sample, nodes: [{ service, node, hostFaults: [] }] },
    });
    fake.say(hello, withNode(incomplete), withNode({ ...idleNodeSample, nodeId }));
    await until(() => samples.length === 2);
    expect(samples.map(({ sample: { nodes } }) => nodes)).toMatchObject([
      [{ service, node: null }],
      [{ node: { nodeId } }],
    ]);
  });

  it("ignores a cloned host's report of a node that belongs to another host", async () => {
    const fake = new FakeAgent();
    const { agents, samples, until } = fleet([fake]);
    open = agents;
    const nodes = ['n-cloned00', nodeId].map((id) => ({
      service: { nodeId: id, state: 'failed', pid: null, restarts: 0, reason: null },
      node: null,
      hostFaults: [],
    }));
    fake.say(hello, { kind: 'sample', sample: { ...sample(1_005_000).sample, nodes } });
    await until(() => samples.length === 1);
    expect(samples[0]?.sample.nodes).toMatchObject([{ service: { nodeId } }]);
  });

  it("makes calls, and receives status reports and events with times converted to the console's clock", async () => {
    const fake = new FakeAgent();
    const { agents, samples, events, until } = fleet([fake]);
    open = agents;
    const event = { sequence: 1, atUnixMs: 1_005_100, kind: 'started', ballot: null, memberSlot: null, text: 't' };
    fake.say(hello, { kind: 'nodeEvents', nodeId, boot: 1, events: [event] }, sample(1_005_000));
    await until(() => events.length === 1);
    expect(samples).toMatchObject([{ hostId, atUnixMs: 1_000_000, clockOffsetMs: 5000 }]);
    expect(events[0]?.events[0]?.atUnixMs).toBe(1_000_100);
    const answer = agents.call(hostId, 'listFaults', { nodeId });
    const { id, call } = await fake.request();
    fake.say({ kind: 'reply', id, ok: true, result: { faults: [], isComplete: true } });
    expect([call, await answer]).toEqual(['listFaults', { faults: [], isComplete: true }]);
  });

  it('backs off further each time the agent exits after its greeting, until it sends a status report', async () => {
    const fakes = [1, 2, 3, 4].map(() => new FakeAgent());
    for (const [at, fake] of fakes.entries()) {
      fake.say(hello);
      if (at === 2) fake.say(sample(1_000_000));
      fake.end();
    }
    const { agents, waits, until } = fleet(fakes);
    open = agents;
    await until(() => waits.length >= 4);
    expect(waits.slice(0, 4)).toEqual([250, 500, 250, 500]);
  });

  it('keeps its SSH channel open if an event listener throws', async () => {
    const fake = new FakeAgent();
    const { agents, samples, states, until } = fleet([fake]);
    open = agents;
    agents.listen({
      onNodeEvents: () => {},
      onState: () => {},
      onSample: () => {
        throw new Error('the store is full');
      },
    });
    fake.say(hello, sample(1_000_000), sample(1_001_000));
    await until(() => samples.length === 2);
    expect(states.map((state) => state.kind)).toEqual(['ready']);
  });

  it("passes on the agent's refusal of a call, with the host, the command and the suggested next step", async () => {
    const fake = new FakeAgent();
    const { agents, until, states } = fleet([fake]);
    open = agents;
    fake.say(hello);
    await until(() => states.at(-1)?.kind === 'ready');
    const answer = agents.call(hostId, 'start', { nodeId });
    const { id } = await fake.request();
    const error = { kind: 'failed', message: 'the port is in use', nextStep: 'Free it.' };
    fake.say({ kind: 'reply', id, ok: false, error });
    await expect(answer).rejects.toMatchObject({
      kind: 'failed',
      host: 'alpha',
      command: `synod-node agent: start ${nodeId}`,
      message: 'alpha: the port is in use',
      nextStep: 'Free it.',
      outcomeUnknown: false,
    });
  });

  it('reconnects after a lost connection, and reports an unknown outcome for a modifying call in flight, but not for a read', async () => {
    const [first, second] = [new FakeAgent(), new FakeAgent()];
    const { agents, states, waits, warnings, until } = fleet([first, second]);
    open = agents;
    first.say(hello);
    await until(() => states.at(-1)?.kind === 'ready');
    const change = agents.call(hostId, 'stop', { nodeId });
    const question = agents.call(hostId, 'listFaults', { nodeId });
    const both = Promise.allSettled([change, question]);
    await first.request();
    await first.request();
    first.end();
    const [changed, asked] = await both;
    expect(changed).toMatchObject({ reason: { kind: 'connectionLost', outcomeUnknown: true } });
    expect(asked).toMatchObject({ reason: { kind: 'connectionLost', outcomeUnknown: false } });
    second.say(hello);
    await until(() => states.filter((state) => state.kind === 'ready').length === 2);
    expect(states.map((state) => state.kind)).toEqual(['ready', 'lost', 'ready']);
    expect(waits).toEqual([250]);
    expect(warnings).toEqual([expect.stringContaining('agent lost')]);
  });

  it('does not warn when the console ends the connection itself, but warns of the next loss', async () => {
    const [first, second] = [new FakeAgent(), new FakeAgent()];
    const { agents, states, warnings, until } = fleet([first, second]);
    open = agents;
    first.say(hello);
    await until(() => states.at(-1)?.kind === 'ready');
    agents.expectLoss(hostId);
    first.end();
    second.say(hello);
    await until(() => states.length === 3);
    expect(warnings).toEqual([]);
    second.end();
    await until(() => states.length >= 4);
    expect(warnings).toHaveLength(1);
  });

  it('does not retry a refused SSH login by itself, but does at once when asked to connect to the host again', async () => {
    const fake = new FakeAgent();
    const refused = new SshError({ kind: 'authFailed', problem: 'no key fits', host: 'alpha', nextStep: 'Give one.' });
    const { agents, states, waits, warnings, until } = fleet([refused, fake]);
    open = agents;
    await until(() => states.length === 1);
    expect(states[0]).toMatchObject({ kind: 'lost', reason: { kind: 'authFailed' } });
    for (let round = 0; round < 20; round++) await new Promise(setImmediate);
    expect([states.length, waits]).toEqual([1, []]);
    expect(warnings).toEqual([]);
    await expect(agents.call(hostId, 'nodes', {})).rejects.toMatchObject({
      message: 'alpha: the agent is currently unavailable (no key fits)',
      nextStep: 'Give one.',
    });
    fake.say(hello);
    agents.attach(target);
    await until(() => states.at(-1)?.kind === 'ready');
  });

  it.each([
    ['another protocol', `${JSON.stringify({ ...hello, protocolVersion: 2 })}\n`, 'wrongVersion'],
    ['no JSON', 'Welcome to alpha!\n', 'badAnswer'],
    ['no greeting', `${JSON.stringify(sample(1))}\n`, 'badAnswer'],
    ['an endless line', 'x'.repeat((1 << 20) + 1), 'badAnswer'],
  ])('closes a channel on which it receives %s', async (_, text, kind) => {
    const fake = new FakeAgent();
    const { agents, states, until } = fleet([fake]);
    open = agents;
    fake.sayRaw(text);
    await until(() => states.length > 0);
    expect(states[0]).toMatchObject({ kind: 'lost', reason: { kind, host: 'alpha' } });
    await expect(agents.call(hostId, 'nodes', {})).rejects.toMatchObject({ kind: 'notConnected' });
  });

  it('fails a call to a host that it was never told to connect to with notConnected, and releases the SSH channel on close', async () => {
    const fake = new FakeAgent();
    const { agents, states, until } = fleet([fake]);
    await expect(agents.call('h-99999999', 'nodes', {})).rejects.toMatchObject({ kind: 'notConnected' });
    fake.say(hello);
    await until(() => states.at(-1)?.kind === 'ready');
    await agents.close();
    expect(fake.channel.stdin.writableEnded).toBe(true);
    expect(agents.stateOf(hostId)).toBeNull();
  });

  it("advises reapplying the cluster's installation plan if the host cannot run the agent", async () => {
    const fake = new FakeAgent();
    const { agents, states, until } = fleet([fake]);
    fake.channel.stderr.push('sh: .synod/runtime/node-24/node: not found');
    fake.end();
    await until(() => states.at(-1)?.kind === 'lost');
    await expect(agents.call(hostId, 'nodes', {})).rejects.toMatchObject({
      message: expect.stringContaining('not found'),
      remedies: [{ kind: 'applyPlan' }],
    });
    await agents.close();
  });

  it("names a missing program without Node's stack trace", async () => {
    const fake = new FakeAgent();
    const { agents, states, until } = fleet([fake]);
    fake.channel.stderr.push("loader:1580\n  throw err;\n\nError: Cannot find module '/a.cjs'\n    at Module._load\n");
    fake.end();
    await until(() => states.at(-1)?.kind === 'lost');
    await expect(agents.call(hostId, 'nodes', {})).rejects.toThrow(
      /output was: Error: Cannot find module '\/a\.cjs'\)?\.?$/,
    );
    await agents.close();
  });

  it('receives a 900 kB reply from a child process that stands in for the agent', async () => {
    const dir = mkdtempSync(join(tmpdir(), 'synod-agent-'));
    const script = join(dir, 'fake-agent.mjs');
    writeFileSync(
      script,
      `import { createInterface } from 'node:readline';
       const say = (message) => process.stdout.write(JSON.stringify(message) + '\\n');
       say(${JSON.stringify(hello)});
       for await (const line of createInterface({ input: process.stdin }))
         say({ kind: 'reply', id: JSON.parse(line).id, ok: true, result: { lines: ['x'.repeat(900_000)] } });`,
    );
    const child = spawn(process.execPath, [script]);
    const ended = new Promise<void>((resolve) => child.once('exit', () => resolve()));
    const agents = new AgentPool({ open: async () => child, log: pino({ level: 'silent' }), clock: Date.now });
    const ready = new Promise<void>((resolve) => {
      agents.listen({
        onSample: () => {},
        onNodeEvents: () => {},
        onState: (_, state) => state.kind === 'ready' && resolve(),
      });
    });
    agents.attach(target);
    await ready;
    const { lines } = await agents.call(hostId, 'logTail', { nodeId, lines: 1 });
    expect(lines[0]).toHaveLength(900_000);
    await agents.close();
    await ended;
    rmSync(dir, { recursive: true });
  });
});

describe('LineReader', () => {
  it('reassembles lines from any chunks, and throws for a line that is too long', () => {
    const reader = new LineReader(10);
    expect(reader.push(Buffer.from('a'))).toEqual([]);
    expect(reader.push(Buffer.from('b\n\ncd\ne'))).toEqual(['ab', '', 'cd']);
    expect(reader.push(Buffer.from('\n'))).toEqual(['e']);
    expect(() => reader.push(Buffer.from('12345678901'))).toThrow(RangeError);
  });
});
