/** The facts of a recovery, for tests. */
import { firstConfiguration } from '../../../../../cluster-node/shared/contract/cluster/configuration.ts';
import type { SalvageSurvey } from '../../../../../cluster-node/shared/contract/cluster/salvage.ts';
import { clusterStatusOf } from '../../../monitoring/status/cluster-status.ts';
import { type Change, NOW, nodeIdOf, observedExample } from '../../../monitoring/status/observed-under-test.ts';
import { storedClusterSchema, storedMemberSchema } from '../../../state/store/records.ts';
import type { RemoteDataFolder } from '../data-folders/read-folder.ts';
import type { RecoveryFacts } from './facts.ts';
import type { SurveyedNode } from '../data-folders/find-disks.ts';
import { decideRecovery } from './pure/decision.ts';
import { knownGenerationsOf } from './pure/lineage.ts';
import { recoveryPreviewOf } from './recovery.ts';

const text = (word: string) => ({ text: word, form: 'text', byteCount: word.length }) as const;
const operation = { kind: 'put', key: text('jobs/7'), value: text('a secret') } as const;
const request = { origin: 1, boot: 1, sequence: 1 };

export const survey: SalvageSurvey = {
  generationId: 'c-00000001',
  nodeId: nodeIdOf(1),
  snapshot: null,
  chosenUpTo: 100,
  chosen: [{ from: 1, upTo: 100 }],
  accepted: [{ from: 101, upTo: 102, ballot: 1025 }],
  damaged: [],
  isWhole: true,
  configurations: [],
  shown: [
    {
      slot: 101,
      ballot: 1025,
      value: {
        kind: 'command',
        request,
        condition: null,
        operations: [{ branch: 'always', operation }],
        operationCount: 1,
      },
    },
  ],
  caughtUp: [
    { atUnixMs: NOW - 60_000, decidedUpTo: 100 },
    { atUnixMs: NOW - 120_000, decidedUpTo: 40 },
  ],
  nowUnixMs: NOW,
  troubles: [],
};

/** `surveys`: what each member's disk holds; null: its host does not answer. */
export function factsOf(
  surveys: readonly (Partial<SalvageSurvey> | null)[],
  last: Change = { never: true },
): RecoveryFacts {
  const failed: Change = { sample: false, service: { state: 'failed' } };
  const change = Object.fromEntries(surveys.map((one, at) => [at + 1, one === null ? last : failed]));
  const status = clusterStatusOf(observedExample({ voters: surveys.length, change }));
  const cluster = storedClusterSchema.parse({ ...status.cluster, runtimeVersion: '24', releaseVersion: 'now' });
  const nodes = status.members.map((desired, at): SurveyedNode => {
    const member = storedMemberSchema.parse({ ...desired, clusterId: cluster.clusterId });
    const own = surveys[at];
    const source = { on: { member, host: { name: `db${at + 1}` } }, path: '/data' } as RemoteDataFolder;
    const disks = own ? [{ memberSlot: at + 1, survey: { ...survey, ...own }, source }] : [];
    return { member, host: `db${at + 1}`, trouble: own ? null : { kind: 'away', text: '' }, isWritable: true, disks };
  });
  const nothingSpecial = { toRescue: null, without: [], serving: [] };
  return decided({ cluster, status, nodes, releaseVersion: 'now', expired: [], unasked: [], ...nothingSpecial });
}

/** Makes the decision again, after a test has changed the cluster, the disks or the nodes that are left out. */
export function decided(facts: Omit<RecoveryFacts, keyof ReturnType<typeof decideRecovery>>): RecoveryFacts {
  const { cluster, status, nodes } = facts;
  const decision = decideRecovery({
    generations: knownGenerationsOf(cluster, { ids: [], unreadIds: [], samples: [], seed: null }),
    sources: nodes.flatMap(({ disks }) => disks),
    first: firstConfiguration(status.members),
    without: nodes.flatMap(({ member }) => (facts.without.includes(member.nodeId) ? member.memberSlot : [])),
  });
  return { ...facts, ...decision };
}

export const said = (facts: RecoveryFacts) =>
  recoveryPreviewOf(facts).account?.entries.map(({ label, text: words }) => `${label}: ${words}`);
