import { describe, expect, it } from 'vitest';
import { firstStartPathOf } from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import { desiredHostResources } from './desired.ts';
import { planHost, targetOfStep } from './host-plan.ts';
import { desiredInput, HostUnderTest, homePath, nodeId, placeOf } from './host-under-test.ts';
import { findInstallObstacle } from './obstacles.ts';

describe.each(['home', 'system'] as const)('installing restored data in the %s installation mode', (name) => {
  const place = placeOf(name);
  const node = place.node(nodeId);
  const wanted = (number: number) => {
    const first = desiredInput(place);
    if (number === 1) return desiredHostResources(first);
    const generation = { number, startedAtUnixMs: number, nextMemberSlot: 2 };
    const seed = { slot: 9, sha256: String(number).repeat(64), bytes: 1000, revisionBump: 1e9, isPlanted: false };
    return desiredHostResources({ ...first, cluster: { ...first.cluster, generation }, seed });
  };
  const run = (host: HostUnderTest, number: number) => {
    host.carryOut(planHost(wanted(number), host));
    host.entry(firstStartPathOf(node, number), 'file');
    host.filled.add(node.dataDir);
    return host;
  };
  const setAsideTo = (host: HostUnderTest, number: number) =>
    planHost(wanted(number), host).flatMap(({ to }) => to ?? []);
  const obstacle = (observed: HostUnderTest, number: number) =>
    findInstallObstacle({
      place,
      home: homePath,
      clusterId: 'c-aaaaaaaa',
      nodeId,
      dataDir: node.dataDir,
      desired: wanted(number),
      observed,
    });

  it('sends the snapshot, moves the old data aside, and only then configures and starts the node', () => {
    const steps = planHost(wanted(2), run(new HostUnderTest(), 1));
    expect(steps.map((step) => [step.change, targetOfStep(step)])).toEqual([
      ['create', `${node.stateDir}/seed.snapshot`],
      ['update', node.dataDir],
      ['update', node.config],
      ['start', 'node-1'],
    ]);
    expect(steps[1]?.to).toBe(`${node.dataDir}/generation-1`);
  });

  it('never moves aside data that already comes from this restore, even under an older configuration file', () => {
    const host = run(run(new HostUnderTest(), 1), 2);
    expect(planHost(wanted(2), host)).toEqual([]);
    host.contents.set(node.config, run(new HostUnderTest(), 1).contents.get(node.config) ?? '');
    expect(setAsideTo(host, 2)).toEqual([]);
  });

  it('names the directory for the old data after the last cluster generation in which the node has run', () => {
    expect(setAsideTo(run(new HostUnderTest(), 1), 4)).toEqual([`${node.dataDir}/generation-1`]);
    expect(setAsideTo(run(run(new HostUnderTest(), 1), 3), 4)).toEqual([`${node.dataDir}/generation-3`]);
    expect(setAsideTo(new HostUnderTest(), 2)).toEqual([]);
  });

  it('is not blocked by a damaged configuration file, which blocks any other installation', () => {
    const host = run(new HostUnderTest(), 1);
    host.contents.set(node.config, '{"damaged');
    expect(obstacle(host, 1)?.kind).toBe('foreignData');
    expect(obstacle(host, 2)).toBeNull();
  });

  it('is refused if the node has already run on data from a later restore', () => {
    expect(obstacle(run(run(new HostUnderTest(), 1), 3), 2)?.message).toContain('in generation 3');
  });
});
