import { describe, expect, it } from 'vitest';
import type { DesiredStateInput } from './desired.ts';
import { planHost } from './host-plan.ts';
import { desired, desiredInput, HostUnderTest, nodeId, placeOf } from './host-under-test.ts';

const other = { memberSlot: 2, nodeId: 'n-bbbbbbbb', name: 'node-2', peerPort: 2380, clientPort: 2379 };
const before = { ...other, address: '192.0.2.2' };
const moved = { ...other, address: '192.0.2.22' };
const founder = {};
const newcomer = { joined: { contacts: [before] }, members: [before] };

describe.each([
  ['founder', founder],
  ['newcomer', newcomer],
])("the configuration file of a %s node that lists another member's changed address", (_, kind) => {
  const path = placeOf('home').node(nodeId).config;
  const planned = (nodeIds: string[], change: Partial<DesiredStateInput> = {}, damage = '') => {
    const host = new HostUnderTest();
    host.carryOut(planHost(desired('home', { ...kind, moved: [moved] }), host));
    const onHost = { config: `${host.contents.get(path)}${damage}`, nodeIds };
    return planHost(desired('home', { ...kind, onHost, ...change }), host);
  };

  it('is unchanged when that member is removed, so nothing restarts', () => {
    expect(planned([nodeId])).toEqual([]);
  });

  it('changes when that member returns to its first address', () => {
    expect(planned([nodeId, other.nodeId]).map(({ change }) => change)).toEqual(['update', 'restart']);
  });

  it('drops the removed member at the next other change, or if the file is damaged', () => {
    const cluster = { ...desiredInput(placeOf('home')).cluster, heartbeatMs: 60 };
    for (const [update] of [planned([nodeId], { cluster }), planned([nodeId], {}, '}')])
      expect(update?.resource).toMatchObject({ path, content: expect.not.stringContaining(moved.address) });
  });
});
