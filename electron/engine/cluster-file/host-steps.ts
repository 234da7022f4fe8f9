/** The steps that bring the fleet's records of hosts to what the file says. */
import type { HostChange } from '../../contract/host-change.ts';
import { failureOf } from '../failures/failure.ts';
import { failureAsAdvice, objections } from '../status/advice.ts';
import type { StoredHost } from '../store/records.ts';
import { type FileHost, hasOtherLogin, loginDifferences } from './file-hosts.ts';
import type { FileParts, Objections, Step } from './parts.ts';

/** Contacts the hosts whose login stays, so that their reachability is known. Refuses a key that is not the file's. */
export async function meetHosts({ hosts }: FileParts, wanted: readonly FileHost[]): Promise<Objections[]> {
  const meet = async ({ entry, login, stored }: FileHost): Promise<Objections> => {
    if (stored === null || hasOtherLogin(stored, login)) return {};
    // A failure appears in the host's reachability.
    await hosts.gather(stored.hostId, undefined, { again: true }).catch(() => null);
    if (entry.fingerprint === undefined || !hosts.isReachable(stored.hostId)) return {};
    // For a reachable host, this only compares.
    return hosts.trustKey(stored.hostId, entry.fingerprint).then(
      () => ({}),
      (error: unknown) => objections([failureAsAdvice(failureOf(error))], []),
    );
  };
  return Promise.all(wanted.map(meet));
}

export async function hostSteps(parts: FileParts, wanted: readonly FileHost[]): Promise<Step[]> {
  const steps = wanted.map(async (host) => (host.stored === null ? [] : loginStep(parts, host, host.stored)));
  return (await Promise.all(steps)).flat();
}

async function loginStep({ calls }: FileParts, { entry, login }: FileHost, stored: StoredHost): Promise<Step[]> {
  const fields = loginDifferences(stored, login);
  if (fields.length === 0) return [];
  const change: HostChange = {
    hostId: stored.hostId,
    fingerprint: entry.fingerprint,
    ...Object.fromEntries(fields.map((field) => [field, login[field]])),
  };
  const begin = async () => (await calls.hosts.change(change)).operationIds;
  return [{ ...(await calls.hosts.previewChange(change)), begin }];
}
