import { isContractProcedure } from '@orpc/contract';
import { call, os } from '@orpc/server';
import { expect, it } from 'vitest';
import * as z from 'zod';
import { contract } from '../contract/contract.ts';
import type { CallRules, DeclaredCall } from '../contract/model/call.ts';
import { withClusterRecordSync } from './following-calls.ts';
import { FailureError } from './state/failures/failure.ts';
import type { StoredCluster, StoredMember } from './state/store/records.ts';

const clusterId = 'c-00000001';

function callsIn(group: object, path: string[] = []): { path: string[]; schema: z.ZodType | undefined }[] {
  if (isContractProcedure(group)) return [{ path, schema: group['~orpc'].inputSchema as z.ZodType | undefined }];
  return Object.entries(group).flatMap(([name, one]) => callsIn(one as object, [...path, name]));
}

/** An input for each place at which the schema names a cluster. */
function inputsOf(schema: z.core.JSONSchema._JSONSchema): object[] {
  if (typeof schema === 'boolean') return [];
  const { properties = {}, anyOf = [], oneOf = [], allOf = [] } = schema;
  return [
    ...[...anyOf, ...oneOf, ...allOf].flatMap(inputsOf),
    // A consent repeats the cluster that the rest of the input names.
    ...Object.entries(properties)
      .filter(([name]) => !['consent', 'consents'].includes(name))
      .flatMap(([name, one]): object[] =>
        name === 'clusterId' ? [{ clusterId }] : inputsOf(one).map((inner) => ({ [name]: inner })),
      ),
  ];
}

const rulesAt = (path: string[]): CallRules =>
  (path.reduce((group, name) => Reflect.get(group, name) as object, contract as object) as DeclaredCall)['~orpc'].meta;

async function outcomeWhileBehind(path: string[], input: object): Promise<string> {
  let outcome = 'answers at once';
  const follow = async () => ((outcome = 'answers after a sync'), true);
  const store = {
    listClusters: () => [{ clusterId, name: 'orders' } as StoredCluster],
    listMembersOnHost: () => [{ clusterId } as StoredMember],
  };
  const whyOutdated = () => new FailureError({ kind: 'behind', message: 'refused', nextStep: '' }).failure;
  const guard = withClusterRecordSync(store, { follow, followOnce: follow, whyOutdated });
  const answer = os
    .$meta(rulesAt(path))
    .use(guard)
    .handler(() => outcome);
  return call(answer, input, { path }).catch((error: Error) => error.message);
}

const all = callsIn(contract);

it("each admin API call about a cluster is refused while the console lacks another console's changes to it, unless the call is declared exempt", async () => {
  const refused = new Set<string>();
  for (const { path, schema } of all) {
    const name = path.join('.');
    const outcomes = { independent: 'answers at once', answered: 'answers after a sync', refused: 'refused' };
    for (const input of schema ? inputsOf(z.toJSONSchema(schema, { io: 'input', unrepresentable: 'any' })) : []) {
      const outcome = await outcomeWhileBehind(path, input);
      expect(outcome, `${name} ${JSON.stringify(input)}`).toBe(outcomes[rulesAt(path).whenBehind]);
      if (outcome === 'refused') refused.add(name);
    }
  }
  expect([...refused].toSorted().join(' ')).toBe(
    'alerts.test backups.test cas.ofCluster clusterFiles.write clusters.access drills.check drills.run drills.simulate drills.whatIf',
  );
});

it.for([
  [{ kind: 'clusterRestart', clusterId }, 'answers after a sync'],
  [{ kind: 'clusterApply', cluster: 'orders' }, 'answers after a sync'],
  [{ kind: 'clusterApply', cluster: clusterId }, 'answers after a sync'],
  [{ kind: 'membersChange', change: { kind: 'add', clusterId } }, 'answers after a sync'],
  [{ kind: 'hostReboot', hostIds: ['h-00000001'] }, 'answers after a sync'],
  [{ kind: 'clusterRestart', clusterId: 'c-00000002' }, 'answers at once'],
  [{ kind: 'usersChange', clusterId, change: { kind: 'authDisable' } }, 'answers at once'],
  [{ kind: 'hostFix', hostId: 'h-00000001' }, 'answers at once'],
] as const)('on a console with outdated cluster state, previewing or running %j %s', async ([request, outcome]) => {
  expect(await outcomeWhileBehind(['changes', 'preview'], request)).toBe(outcome);
  expect(await outcomeWhileBehind(['changes', 'run'], { request })).toBe(outcome);
});
