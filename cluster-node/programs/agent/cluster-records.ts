/** Lets a console notice that another console has changed a cluster, without rereading the cluster's record. */
import { hash } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import { basename, dirname } from 'node:path';
import type { AgentSample } from '../../shared/contract/calls/sample.ts';
import type { HostPaths } from '../../shared/contract/host/host-layout.ts';
import { nullIfMissing } from '../../storage/errors.ts';

const recordName = /^c-[a-z0-9]{8}\.json$/;

/** Rejects if a directory or file cannot be read. */
export async function listClusterRecords(place: HostPaths): Promise<NonNullable<AgentSample['records']>> {
  const locks = await namesBeside(place.operationLock('c'));
  const records: NonNullable<AgentSample['records']> = [];
  for (const name of (await namesBeside(place.clusterRecord('c'))).filter((one) => recordName.test(one))) {
    const clusterId = basename(name, '.json');
    const digest = hash('sha256', await readFile(place.clusterRecord(clusterId)));
    records.push({ clusterId, digest, isLocked: locks.includes(basename(place.operationLock(clusterId))) });
  }
  return records;
}

async function namesBeside(path: string): Promise<string[]> {
  return (await readdir(dirname(path)).catch(nullIfMissing)) ?? [];
}
