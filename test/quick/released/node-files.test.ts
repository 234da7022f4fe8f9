/** A node's files as 0.8.0 installs them. If they counted as changed, most changes would be refused until an upgrade. */
import { describe, expect, test } from 'vitest';
import { planHost, targetOfStep } from '../../../electron/engine/changes/install/plan/host-plan.ts';
import {
  desired,
  desiredInput,
  HostUnderTest,
  nodeId,
  placeOf,
} from '../../../electron/engine/changes/install/plan/host-under-test.ts';
import stored from '../../fixtures/released/stored/4997cc13a-node-files.json' with { type: 'json' };

const OBSOLETE = /leaseReads|downgrade/;

describe.for(['home', 'system'] as const)("a node's files that 0.8.0 installed in %s mode", (place) => {
  const { cluster, digest } = desiredInput(placeOf(place));

  function installed() {
    const host = new HostUnderTest();
    host.carryOut(planHost(desired(place), host));
    const files = Object.entries(stored).filter(([path]) => host.entries.has(path));
    expect(files).toHaveLength(2);
    for (const [path, text] of files) {
      host.contents.set(path, text);
      host.digests.set(path, digest(text));
    }
    return host;
  }

  test('need no change while the cluster stays on its release', () => {
    const host = installed();
    const config = host.contents.get(placeOf(place).node(nodeId).config) ?? '';
    const onHost = { config, nodeIds: [nodeId] };
    expect(planHost(desired(place, { onHost }), host).map(targetOfStep)).toEqual([]);
  });

  test("lose their obsolete lines in an upgrade, and the upgrade's preview does not show those lines", () => {
    const host = installed();
    const steps = planHost(desired(place, { cluster: { ...cluster, releaseVersion: '0.9.0' } }), host);
    expect(steps.map(({ diff }) => diff).join()).not.toMatch(OBSOLETE);
    host.carryOut(steps);
    expect([...host.contents.values()].join()).not.toMatch(OBSOLETE);
  });
});
