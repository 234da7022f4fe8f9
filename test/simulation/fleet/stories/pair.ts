/** The first steps of a story in which the cluster has a standby. */
import assert from 'node:assert/strict';
import type { ChangeRequestOf } from '../../../../electron/contract/change-kinds.ts';
import { type AcceptedRisk, yes } from '../accepting.ts';
import { STANDBY } from '../world.ts';
import type { Desk } from './desk.ts';

export async function idOf({ calls }: Desk, name: string): Promise<string> {
  const { clusters } = await calls.fleet.get();
  return clusters.find((one) => one.name === name)?.clusterId ?? assert.fail(`the console has no cluster ${name}`);
}

export function standbyOf(desk: Desk, hosts: readonly number[], name = STANDBY): ChangeRequestOf<'standbyCreate'> {
  const source = { kind: 'cluster', clusterId: desk.clusterId } as const;
  const hostIds = hosts.map((number) => desk.hostId(number));
  return { kind: 'standbyCreate', name, hostIds, peerPort: null, clientPort: null, source };
}

/** Returns its id. */
export async function createStandby(desk: Desk, hosts: readonly number[], name = STANDBY): Promise<string> {
  await desk.done(desk.run(standbyOf(desk, hosts, name)));
  return idOf(desk, name);
}

export function promote(desk: Desk, clusterId: string, ...risks: readonly AcceptedRisk[]) {
  return desk.done(desk.run({ kind: 'standbyPromote', clusterId }, ...yes(STANDBY), ...risks));
}
