/** `synod cluster file`, and `plan` and `apply` with `--file`. */
import { dirname } from 'node:path';
import { formatList } from '../../../cluster-node/shared/contract/common/wording.ts';
import { previewChange } from '../../contract/change-kinds.ts';
import { clusterFileJsonSchema, MAX_CLUSTER_FILE_CHARACTERS } from '../../contract/changes/cluster-file-format.ts';
import {
  describeSecretFiles,
  type ClusterFilePlan,
  type ClusterFileInput,
  isClusterFilePlanEmpty,
} from '../../contract/changes/cluster-files.ts';
import type { HostView } from '../../contract/model/model.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { formatSynodCommand, optionToArgv } from '../printing/rerun-command.ts';
import { defineCommand, type CommandArgs } from '../parsing/command.ts';
import { confirmChange, makeChange } from '../running/change.ts';
import { deletedNames, flagsAccepting } from '../running/risks.ts';
import { CommandFailure, planExitCodes, UsageError } from '../printing/errors.ts';
import { printResult } from '../printing/result.ts';
import {
  provideSudoPassword,
  withEngine,
  withEngineCreatingStateDir,
  withReadOnlyEngine,
} from '../starting/with-engine.ts';
import { fetchStoredCluster } from '../parsing/find.ts';
import { printOperationOutcome } from '../running/follow.ts';
import { withWaitIndicator } from '../running/progress.ts';
import { splitLines, verbatim } from '../printing/lines.ts';
import { resolveLocalPath } from '../starting/local-path.ts';
import {
  commaListOption,
  downgradeOption,
  lockoutOption,
  nodeLossOption,
  outageOption,
  auditReasonOption,
  yesOption,
} from '../parsing/options.ts';
import type { ReadOnlyClient } from '../starting/reading-client.ts';
import { confirm } from '../starting/terminal.ts';
import { readTextInput } from '../parsing/text-input.ts';
import { throwIfPlanRefused, describeClusterFilePlan, warnOfOnlyCaKeyCopy } from './plan-text.ts';

export const clusterFileOption = {
  '--file <file>': 'YAML file that describes the desired state of the cluster, or "-" for stdin',
};
export const clusterApplyOptions = {
  ...clusterFileOption,
  '--confirm <nodes>': commaListOption(
    'if applying --file would delete nodes, name them here to allow it; --yes alone is not enough',
  ),
  '--plan <hash>': 'hash printed by "cluster plan"; nothing is applied if the planned changes are no longer the same',
  ...outageOption,
  ...lockoutOption,
  ...nodeLossOption,
  ...downgradeOption,
  ...yesOption,
  ...auditReasonOption,
};
type FileOptions = CommandArgs<typeof clusterApplyOptions> & { readonly file: string; readonly cluster?: string };

export const clusterFileCommand = defineCommand('cluster file [cluster]', {
  about:
    'print the cluster configuration as YAML, without secrets; you can pass this YAML to "cluster plan" and "cluster apply"',
  options: { '--schema': 'print the JSON schema of the YAML format instead' },
  engine: 'none',
  run(given) {
    if (given.schema && given.cluster !== undefined) throw new UsageError('specify either a cluster or --schema');
    const schema = given.schema && clusterFileJsonSchema();
    if (schema) return printResult(given, { schema }, () => verbatim(splitLines(JSON.stringify(schema, null, 2))));
    return withEngine(given, async (client) => {
      const { clusterId } = await fetchStoredCluster(client, given.cluster);
      const { text } = await client.clusterFiles.write({ clusterId });
      printResult(given, { text }, () => verbatim(splitLines(text)));
    });
  },
});

export async function planFromClusterFile(given: FileOptions): Promise<void> {
  const file = await readFile(given.file);
  await withReadOnlyEngine({ ...given, isOnDemand: true }, async (client) => {
    const plan = await planOf(client, file, given);
    const isRefused = plan.refusals.length > 0;
    const apply = applyCommand(plan, given, ['--plan', plan.hash ?? '']);
    const next = isRefused || isClusterFilePlanEmpty(plan) ? [] : `To apply exactly this plan: ${apply}`;
    printResult(given, { ok: !isRefused, plan }, () => [describeClusterFilePlan(plan), next]);
    process.exitCode = planExitCodes[isRefused ? 'refused' : isClusterFilePlanEmpty(plan) ? 'nothingToDo' : 'pending'];
  });
}

export async function applyClusterFile(given: FileOptions): Promise<void> {
  const file = await readFile(given.file);
  await withEngineCreatingStateDir({ ...given, isOnDemand: true }, async (client) => {
    let plan = await planOf(client, file, given);
    throwIfPlanRefused(plan);
    if (isClusterFilePlanEmpty(plan))
      return printResult(given, { changes: 0, plan }, () => describeClusterFilePlan(plan));
    refuseOtherPlan(plan, given);
    if (plan.newHosts.length > 0) {
      const question = `Add ${formatList(plan.newHosts.map(({ name }) => name))} to the fleet, and then see the whole plan?`;
      await confirmChange(given, { ...changeOf(plan, file, given), question, notes: [] });
      await addHostsFromClusterFile(client, file, plan);
      plan = await planOf(client, file, given);
      throwIfPlanRefused(plan, 'The hosts were added to the fleet, and nothing was changed on them.');
      refuseOtherPlan(plan, given);
    }
    const { operation } = await makeChange(given, client, changeOf(plan, file, given));
    const { clusterId } = await fetchStoredCluster(client, plan.name);
    printOperationOutcome(given, operation, { clusterId, changes: plan.steps.length });
    if (plan.clusterId === null && !given.json) warnOfOnlyCaKeyCopy(plan.name);
  });
}

function changeOf(plan: ClusterFilePlan, file: ClusterFileInput, given: FileOptions) {
  return {
    request: { kind: 'clusterFileApply', ...file, plan: plan.hash ?? '' } as const,
    preview: plan,
    show: () => printResult(given, { changes: plan.steps.length, plan }, () => describeClusterFilePlan(plan)),
    notes: [...describeSecretFiles(plan), ...plan.warnings],
    // Omits --plan, because the remaining steps form a plan with a different hash.
    resumeCommand: applyCommand(plan, given, ['--yes']),
  };
}

function applyCommand({ risks }: ClusterFilePlan, { file }: FileOptions, consent: readonly string[]): string {
  const names = optionToArgv('--confirm', deletedNames(risks).join() || undefined);
  return formatSynodCommand(['cluster', 'apply', '--file', file, ...consent, ...names, ...flagsAccepting(risks)]);
}

async function readFile(path: string): Promise<ClusterFileInput> {
  const read = await readTextInput(path, { what: 'a cluster file', maxCharacters: MAX_CLUSTER_FILE_CHARACTERS });
  return { ...read, folder: dirname(resolveLocalPath(path)) };
}

async function planOf(
  client: ReadOnlyClient,
  file: ClusterFileInput,
  { cluster: name }: FileOptions,
): Promise<ClusterFilePlan> {
  const plan = await withWaitIndicator(
    'checking the hosts',
    previewChange(client, { kind: 'clusterFileApply', ...file }),
  );
  if (name !== undefined && name !== plan.name)
    throw new UsageError(
      `${file.source} describes the cluster ${plan.name}, not ${name}. A cluster's name cannot change`,
    );
  return plan;
}

function refuseOtherPlan({ hash, name }: ClusterFilePlan, given: FileOptions): void {
  if (given.plan === undefined) return;
  if (given.plan.length < 4)
    throw new UsageError('--plan: specify the hash of the plan, or at least its first 4 characters');
  if (hash?.startsWith(given.plan)) return;
  throw new CommandFailure({
    step: 'plan',
    kind: 'stalePlan',
    message: `${name} or its cluster file has changed since plan ${given.plan} was created. Nothing was changed on any host.`,
    nextStep: `Plan it again: ${formatSynodCommand(['cluster', 'plan', '--file', given.file])}`,
  });
}

/** Asks about one host key at a time, because one answer about a jump host's key serves all hosts behind it. */
export async function addHostsFromClusterFile(
  client: EngineClient,
  file: ClusterFileInput,
  { newHosts }: Pick<ClusterFilePlan, 'newHosts'>,
): Promise<void> {
  const before = new Set((await client.fleet.get()).hosts.map(({ hostId }) => hostId));
  // Other commands may add hosts meanwhile.
  const isOurs = ({ hostId, name }: HostView) => !before.has(hostId) && newHosts.some((host) => host.name === name);
  try {
    for (;;) {
      const { waiting } = await withWaitIndicator('connecting to the hosts', client.clusterFiles.addHosts(file));
      if (waiting[0] === undefined) break;
      await askAbout(client, waiting[0], waiting);
    }
  } catch (error) {
    // As `host add` does, remove the new hosts that could not be reached.
    for (const { hostId, name, reachability } of (await client.fleet.get()).hosts.filter(isOurs))
      if (reachability.state !== 'reachable') await client.hosts.remove({ hostId, confirmName: name });
    throw error;
  }
  await provideSudoPassword(client, { isMeant: isOurs });
}

async function askAbout(client: EngineClient, host: HostView, waiting: readonly HostView[]): Promise<void> {
  const { offeredKey: key, failure } = host.reachability;
  if (key === null && failure !== null) throw new CommandFailure(failure);
  if (key !== null && (await confirm('Is this the right key?', ['This key is not known yet:', `  ${offered(host)}`]))) {
    await client.hosts.trustKey({ hostId: host.hostId, fingerprint: key.fingerprint });
    return;
  }
  const keys = new Set(waiting.filter(({ reachability }) => reachability.offeredKey !== null).map(offered));
  throw new CommandFailure({
    host: host.name,
    step: 'connect',
    kind: 'hostKeyUnknown',
    message: 'The file lacks the fingerprints of host keys that are not trusted yet. Nothing was changed on any host.',
    nextStep: [
      'Compare them on the hosts (ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub):',
      ...keys,
      `If they match, add each fingerprint to its host's entry: as "fingerprint", or in "via-fingerprints" for a jump host.`,
    ].join('\n'),
  });
}

function offered({ name, reachability: { offeredKey: key } }: HostView): string {
  return `${key?.jumpHost === undefined ? name : `the jump host ${key.jumpHost}`}: ${key?.keyType} ${key?.fingerprint}`;
}
