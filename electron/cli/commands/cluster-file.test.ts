import { afterAll, beforeAll, expect, it } from 'vitest';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { rememberSudoPassword } from '../starting/with-engine.ts';
import { flagsAccepting } from '../running/risks.ts';
import { addHostsFromClusterFile, clusterApplyOptions } from './cluster-file.ts';

beforeAll(() => rememberSudoPassword('secret'));
afterAll(() => rememberSudoPassword(null));

/** A file adds its host while another command adds one of its own. */
async function addBesideAnother(answer: () => Promise<unknown>) {
  const hosts: object[] = [];
  const [removed, givenPassword]: [string[], string[]] = [[], []];
  const client = {
    fleet: { get: () => Promise.resolve({ hosts }) },
    hosts: {
      remove: ({ hostId }: { hostId: string }) => removed.push(hostId),
      provideSecret: ({ hostId }: { hostId: string }) => givenPassword.push(hostId),
    },
    clusterFiles: {
      addHosts() {
        for (const name of ['ours', 'theirs'])
          hosts.push({ hostId: name, name, reachability: { state: 'hostKeyUnknown' } });
        return answer();
      },
    },
  } as unknown as EngineClient;
  const newHosts = [{ name: 'ours', login: '', fingerprint: null }];
  await addHostsFromClusterFile(client, { text: '', source: 'orders.yaml' }, { newHosts }).catch(() => null);
  return { removed, givenPassword };
}

it("if applying a cluster's YAML file fails, the host that it registered is removed again, but not one that another command registered meanwhile", async () => {
  const fail = () => Promise.reject(new Error('unreachable'));
  expect(await addBesideAnother(fail)).toEqual({ removed: ['ours'], givenPassword: [] });
});

it("applying a cluster's YAML file uses the sudo password only for the host that it registered itself", async () => {
  const succeed = () => Promise.resolve({ waiting: [] });
  expect(await addBesideAnother(succeed)).toEqual({ removed: [], givenPassword: ['ours'] });
});

it.for(['outage', 'lockout', 'loss', 'downgrade'] as const)(
  '`cluster apply` has the option that a plan suggests for accepting the risk %s',
  (kind) => {
    expect(Object.keys(clusterApplyOptions)).toContain(flagsAccepting([{ kind, text: '' }])[0]);
  },
);
