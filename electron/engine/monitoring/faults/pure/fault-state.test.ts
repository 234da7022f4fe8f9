import { describe, expect, it } from 'vitest';
import type { ActiveFault } from '../../../../../cluster-node/shared/contract/faults/fault.ts';
import { isolateMember, cutOutgoingLinks } from '../../../../shared/partitions.ts';
import {
  type KnownFault,
  nodesExpectedToDropMessages,
  newFault,
  markNotInjected,
  restoredFault,
  refreshFaultState,
  withNodeReport,
} from './fault-state.ts';

const T = 1_700_000_000_000;
const ttlMs = 10_000;
const links = isolateMember(1, [1, 2]);
const created = () =>
  newFault({
    faultId: 'f-00000001',
    clusterId: 'c-00000001',
    kind: 'partition',
    links,
    pausesNodes: false,
    title: 't',
    nowUnixMs: T,
    ttlMs,
    state: 'injecting',
  });
const holding = (remainingMs = ttlMs, droppedMessages = 3): ActiveFault => ({
  faultId: 'f-00000001',
  fault: { kind: 'partition', links },
  remainingMs,
  droppedMessages,
});
const onBoth = () =>
  ['n-a', 'n-b'].reduce<KnownFault>(
    (fault, nodeId) => withNodeReport(fault, { nodeId, state: 'active', atUnixMs: T + 10, active: holding() }),
    created(),
  );

describe('the tracked state of an injected fault', () => {
  it('is active while any node still applies it, until the last deadline', () => {
    const fault = refreshFaultState(onBoth(), T + 20, null);
    expect(fault.view).toMatchObject({ state: 'active', healsAtUnixMs: T + 10 + ttlMs });
    expect(fault.view.nodes.map((node) => node.droppedMessages)).toEqual([3, 3]);
    const half = refreshFaultState(
      withNodeReport(fault, { nodeId: 'n-a', state: 'healed', atUnixMs: T + 30 }),
      T + 30,
      null,
    );
    expect(half.view.state).toBe('active');
  });

  it('is injecting or healing while such an operation runs', () => {
    expect(refreshFaultState(onBoth(), T, 'injecting').view.state).toBe('injecting');
    expect(refreshFaultState(onBoth(), T, 'healing').view.state).toBe('healing');
  });

  it.each([
    ['asked', true, T + 100, 'healed', T + 100],
    ['by its deadline', false, T + ttlMs + 20, 'expired', T + ttlMs + 10],
    ['because the nodes restarted', false, T + 100, 'healed', T + 100],
  ])('ends as healed or expired, at the right time (%s)', (...[, healAsked, at, state, endedAt]) => {
    const fault = ['n-a', 'n-b'].reduce<KnownFault>(
      (known, nodeId) => withNodeReport(known, { nodeId, state: 'healed', atUnixMs: at }),
      { ...onBoth(), healAsked },
    );
    const ended = refreshFaultState(fault, at, null);
    expect([ended.view.state, ended.view.endedAtUnixMs]).toEqual([state, endedAt]);
  });

  it('stays unknown for a node that cannot be asked, until its deadline has passed for certain', () => {
    const failure = {
      kind: 'timeout',
      message: 'm',
      host: null,
      step: null,
      command: null,
      exitCode: null,
      stderr: null,
      nextStep: 'n',
    } as const;
    const lost = withNodeReport(
      withNodeReport(onBoth(), { nodeId: 'n-a', state: 'unknown', atUnixMs: T + 50, failure }),
      {
        nodeId: 'n-b',
        state: 'healed',
        atUnixMs: T + 50,
      },
    );
    expect(refreshFaultState(lost, T + ttlMs, null).view.state).toBe('unknown');
    expect(refreshFaultState(lost, T + 10 + ttlMs + 500, null).view.state).toBe('unknown');
    expect(refreshFaultState(lost, T + 10 + ttlMs + 602, null).view.state).toBe('expired');
  });

  it('is unknown after the admin console restarts, and active again once a node reports the fault', () => {
    const recalled = restoredFault(refreshFaultState(onBoth(), T, null).view, T + 2000);
    expect(recalled.view).toMatchObject({ state: 'unknown', nodes: [{ state: 'unknown' }, { state: 'unknown' }] });
    const found = withNodeReport(recalled, {
      nodeId: 'n-a',
      state: 'active',
      atUnixMs: T + 3000,
      active: holding(7000),
    });
    expect(refreshFaultState(found, T + 3000, null).view.state).toBe('active');
  });

  it('is unchanged after the admin console restarts if the fault had ended', () => {
    const { view } = markNotInjected(created(), T);
    expect(restoredFault(view, T + 2000).view).toEqual(view);
  });

  it('is notInjected if no node applied the fault, and unknown if a node may have', () => {
    const refused = withNodeReport(created(), { nodeId: 'n-a', state: 'failed', atUnixMs: T });
    expect(markNotInjected(refused, T).view.state).toBe('notInjected');
    const doubtful = withNodeReport(refused, { nodeId: 'n-b', state: 'unknown', atUnixMs: T, endsAtUnixMs: T + ttlMs });
    expect(refreshFaultState(markNotInjected(doubtful, T), T, null).view.state).toBe('unknown');
  });
});

describe('the nodes that must drop peer messages before an injected partition counts as confirmed', () => {
  it.each([
    ['both ends hold it: the senders', isolateMember(1, [1, 2, 3]), [1, 2, 3], [1, 2, 3], [1, 2, 3]],
    ['one-way: only the mute one', cutOutgoingLinks(1, [1, 2, 3]), [1, 2, 3], [1, 2, 3], [1]],
    ['the mute one cannot hold it: its receivers', cutOutgoingLinks(1, [1, 2, 3]), [2, 3], [1, 2, 3], [2, 3]],
    ['a dead peer sends nothing', isolateMember(1, [1, 2, 3]), [2, 3], [2, 3], []],
  ])('are the expected ones (%s)', (...[, cut, holders, alive, expected]) => {
    expect(nodesExpectedToDropMessages(cut, { holders, alive })).toEqual(expected);
  });
});
