import { describe, expect } from 'vitest';
import type { Desk } from '../../../../simulation/fleet/stories/desk.ts';
import type { Stage } from '../../../../simulation/fleet/stories/stage.ts';
import { expectNothingToApply, saying, story } from '../../../../simulation/fleet/stories/story.ts';

const addressOf = (host: number) => `198.51.100.${host}`;
const orderOf = (ann: Desk, host: number) =>
  ({ kind: 'hostChange', hostId: ann.hostId(host), address: addressOf(host) }) as const;

async function move(ann: Desk, host: number) {
  const { operationIds, waiting } = await ann.run(orderOf(ann, host));
  expect(waiting).toEqual([]);
  return { operationId: operationIds[0] ?? '' };
}

/** It is switched on with only its new address. */
function carry(stage: Stage, host: number): void {
  stage.powerOff(host);
  stage.host(host).addresses.shift();
  stage.powerOn(host);
}

/** The addresses at which a client with the console's endpoints is answered. */
async function serving(ann: Desk, stage: Stage): Promise<string[]> {
  const files = await stage.clientFiles(ann);
  const answers = await stage.admitted(files, { serializable: false });
  return files.endpoints.filter((_, at) => answers[at]).map((endpoint) => new URL(endpoint).hostname);
}

describe('renaming a host', () => {
  story("succeeds for the first of two concurrent requests, and updates the hosts' record", async (ann, stage) => {
    const orders = ['db1', 'db-one'].map((name) => ({ kind: 'hostChange', hostId: ann.hostId(1), name }) as const);
    const previews = await Promise.all(orders.map((order) => ann.preview(order)));
    expect(previews.flatMap(({ refusals }) => refusals)).toEqual([]);
    const [first, second] = await Promise.allSettled(orders.map((order) => ann.run(order)));
    if (first?.status !== 'fulfilled') throw first?.reason;
    expect(second).toMatchObject({ reason: { data: { message: saying('wait for it to finish') } } });
    const { steps } = await ann.done(Promise.resolve({ operationId: first.value.operationIds[0] ?? '' }));
    expect(steps.map(({ step }) => step)).toEqual(['Lock', 'Record']);
    for (const host of [1, 2, 3])
      expect(stage.host(host).files.text(stage.place.clusterRecord(ann.clusterId))).toContain('"name": "db1"');
  });

  story('on a console without the CA key succeeds, but warns that the record is not updated', async (_, stage) => {
    const bob = await stage.newConsole();
    await bob.adopt();
    const order = { kind: 'hostChange', hostId: bob.hostId(1), name: 'db1' } as const;
    const waiting = [expect.stringMatching(/keep their old record of host-1,.* key/)];
    const preview = await bob.preview(order);
    expect(preview).toMatchObject({ runs: [saying('log in')], warnings: waiting, refusals: [] });
    expect(await bob.run(order)).toMatchObject({ host: { name: 'db1' }, operationIds: [], waiting });
  });
});

describe("changing a host's address", () => {
  story('has a preview that lists the steps and changes nothing', async (ann, stage) => {
    const { address } = stage.host(3);
    const preview = await ann.preview(orderOf(ann, 3));
    expect(preview).toMatchObject({
      title: `Move host-3 from ${address} to ${addressOf(3)}`,
      refusals: [],
      stopsWrites: false,
    });
    expect(preview.runs.join('\n')).toContain(`certificates for ${addressOf(3)}`);
    expect((await ann.calls.fleet.get()).hosts).toContainEqual(expect.objectContaining({ name: 'host-3', address }));
    await expectNothingToApply(ann);
  });

  story('moves its node to the new address while the others keep serving', async (ann, stage) => {
    const { steps } = await stage.underLoad(() => ann.done(move(ann, 3)));
    expect(steps.filter(({ step }) => step === 'Catch up')).toHaveLength(3);
    expect(await serving(ann, stage)).toContain(addressOf(3));
    await expectNothingToApply(ann);
    const shared = await ann.calls.clusters.shared({ clusterId: ann.clusterId });
    expect(shared).toMatchObject({ behind: null, record: { title: saying('Move host-3') } });
  });

  story('lets an apply restart a node whose files were replaced just after it started', async (ann, stage) => {
    const { nodeId } = await ann.nodeOn(3);
    await stage.host(3).services.restart(nodeId);
    await ann.killedAt('Start node', move(ann, 3));
    await ann.done(ann.apply());
    expect(await serving(ann, stage)).toContain(addressOf(3));
  });

  story('resumes after the engine is killed, and also moves a node that was stopped', async (ann, stage) => {
    await ann.done(ann.act('nodeStop', 2));
    await stage.underLoad(async () => {
      await ann.killedAt('Certificates', move(ann, 2));
      await ann.killedAt('Catch up', ann.apply());
      await ann.done(move(ann, 2));
    });
    expect(await serving(ann, stage)).toContain(addressOf(2));
    await expectNothingToApply(ann);
  });

  story('waits until a majority is reachable if all hosts have moved', async (ann, stage) => {
    for (const host of [1, 2, 3]) carry(stage, host);
    await ann.reopen();
    expect(await ann.run(orderOf(ann, 1))).toMatchObject({
      operationIds: [],
      waiting: [saying('host-2 and host-3 do not respond')],
    });
    expect(await ann.failure(move(ann, 2))).toMatchObject({
      kind: 'hostsLeft',
      message: saying('host-3 does not respond'),
    });
    expect(await serving(ann, stage)).toEqual([1, 2].map(addressOf));
    await ann.done(move(ann, 3));
    expect(await serving(ann, stage)).toEqual([1, 2, 3].map(addressOf));
    await expectNothingToApply(ann);
  });

  story('works while another host is down, which an apply updates once it is back', async (ann, stage) => {
    stage.powerOff(3);
    await ann.reopen();
    await ann.view(({ quorum, leader }) => quorum.working === 2 && leader !== null);
    expect(await ann.failure(ann.restart())).toMatchObject({
      kind: 'wouldLoseQuorum',
      nextStep: saying('If host-3 is permanently lost, first remove node-'),
      remedies: [{ kind: 'removeNode' }, { kind: 'replaceNode' }],
    });
    // Its old address is still there, and with it a quorum that has no node to spare.
    expect(await ann.failure(move(ann, 2))).toMatchObject({
      kind: 'hostsLeft',
      message: saying('fewer than 2 nodes working'),
    });
    expect(await serving(ann, stage)).toContain(stage.host(1).address);

    carry(stage, 2);
    // Its node does not start by itself.
    stage.host(2).services.powerOff();
    await ann.reopen();
    await ann.view(({ health }) => health.level === 'bad');
    expect(await ann.plan()).toMatchObject({ refusals: [], warnings: expect.arrayContaining([saying('host-3')]) });
    expect(await ann.failure(ann.apply())).toMatchObject({
      kind: 'hostsLeft',
      message: saying('host-3 does not respond'),
    });
    expect(await serving(ann, stage)).toEqual([stage.host(1).address, addressOf(2)]);

    stage.powerOn(3);
    await ann.done(ann.apply());
    expect(await serving(ann, stage)).toHaveLength(3);
    await expectNothingToApply(ann);
  });

  story('leaves a node stopped that was stopped on purpose, and says so', async (ann, stage) => {
    await ann.done(ann.act('nodeStop', 2));
    expect((await ann.preview(orderOf(ann, 2))).warnings.join('\n')).toContain('node-2 of');
    expect(await ann.failure(move(ann, 2))).toMatchObject({ kind: 'hostsLeft', nextStep: saying('start node-2') });
    expect(await ann.nodeOn(2)).toMatchObject({ condition: 'stopped' });
    await ann.done(ann.act('nodeStart', 2));
    await ann.done(move(ann, 2));
    expect(await serving(ann, stage)).toContain(addressOf(2));
  });
});
