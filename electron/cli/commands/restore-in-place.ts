/** `synod cluster restore --into`, `undo-restore` and `set-aside`. */
import type { Command } from 'commander';
import { formatBytes, listed } from '../../../cluster-node/contract/wording.ts';
import type { RestoreSource, SetAside } from '../../contract/restore.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { addConsentOption, agree, type Consent, refuseOtherName } from '../consent.ts';
import { type GlobalOptions, note, printResult, UsageError, withEngine } from '../context.ts';
import { findCluster } from '../find.ts';
import { describeOutcome, follow, waitingFor } from '../follow.ts';
import { resolveStateDir } from '../state-dir.ts';
import { confirmName } from '../terminal.ts';
import { tellFirst } from '../told-first.ts';
import { wholeNumber } from './lab.ts';
import { commandLine } from '../again.ts';

export interface InPlaceOptions extends Consent {
  readonly why?: string;
}

const UNDO = `
A restore in place and a recovery set the nodes' data aside. This restores it, in
the same way as \`synod cluster restore --into\`: the revision is raised again, and
what was written meanwhile is set aside in turn.
Without --confirm or --yes, it only shows what it would do, and exits with 2.`;

export function addInPlaceOptions(command: Command): Command {
  return addConsentOption(command)
    .option('--confirm <name>', "the cluster's name; like --yes, but only if it is correct")
    .option('--why <text>', 'the reason, for the audit');
}

export function addSetAsideCommands(program: Command, cluster: Command): void {
  const options = () => program.opts<GlobalOptions>();
  const withClient = (work: (client: EngineClient) => Promise<void>) =>
    withEngine(resolveStateDir(options().state), work);

  addInPlaceOptions(
    cluster
      .command('undo-restore')
      .argument('<cluster>')
      .description('go back to the data from before a restore in place')
      .option('--generation <number>', 'an earlier one, from `synod cluster set-aside`', wholeNumber(1, 1_000_000)),
  )
    .addHelpText('after', UNDO)
    .action((name: string, given: InPlaceOptions & { generation?: number }) => {
      const source = { kind: 'setAside', generation: given.generation ?? null } as const;
      return withClient((client) => restoreInPlace(client, { name, source }, { given, options: options() }));
    });

  addInPlaceOptions(
    cluster
      .command('set-aside')
      .argument('<cluster>')
      .description('list or delete the data that restores and recoveries have set aside')
      .option('--delete', 'delete what the members keep of it; afterwards there is no going back'),
  ).action((name: string, given: InPlaceOptions & { delete?: boolean }) => {
    if (!given.delete && (given.yes ?? given.confirm ?? given.why) !== undefined)
      throw new UsageError('--yes, --confirm and --why need --delete');
    return withClient(async (client) => {
      const found = findCluster(await client.fleet.get(), name);
      const { clusterId } = found;
      if (given.delete) refuseOtherName(given, found.name);
      const setAside = await waitingFor('asking the hosts', client.restores.setAside({ clusterId }));
      if (!given.delete)
        return printResult(options(), { ok: true, ...setAside }, () => describeSetAside(setAside, found.name));
      const generations = setAside.generations.map(({ generation }) => generation);
      const which = generations.length === 0 ? '' : ` (generation ${listed(generations)})`;
      const what = `This deletes the data that was set aside in ${found.name}${which}. You cannot go back to it afterwards.`;
      await agree(given, { what, name: found.name, isTyped: true });
      const order = { clusterId, generations, confirmName: found.name, why: given.why ?? null };
      const operation = await follow(client, (await client.restores.deleteSetAside(order)).operationId);
      printResult(options(), { ok: true, operation }, () => describeOutcome(operation));
    });
  });
}

/** Shows the preview, and restores if that is confirmed. */
export async function restoreInPlace(
  client: EngineClient,
  wanted: { name: string; source: RestoreSource; revisionBump?: number },
  { given, options }: { given: InPlaceOptions; options: GlobalOptions },
): Promise<void> {
  const { clusterId, name } = findCluster(await client.fleet.get(), wanted.name);
  refuseOtherName(given, name);
  const request = { clusterId, source: wanted.source, revisionBump: wanted.revisionBump };
  const preview = await waitingFor('comparing with the cluster', client.restores.preview(request));
  const isAgreed = given.yes === true || given.confirm !== undefined;
  if (isAgreed && preview.refusals.length === 0) note(...preview.facts);
  const ask = () => confirmName(`This replaces the data of ${name}.`, name);
  if (!(await tellFirst(preview, { options, isAgreed, more: preview.facts, ask, confirmed: name }))) return;
  const { operationId } = await client.restores.run({
    ...request,
    consent: preview.consent,
    confirmName: name,
    why: given.why ?? null,
  });
  const operation = await follow(client, operationId);
  printResult(options, { ok: true, clusterId, preview, operation }, () => describeOutcome(operation));
}

function describeSetAside({ generations, unknownOn }: SetAside, cluster: string): string[] {
  const lines = generations.flatMap(({ generation, untilUnixMs, hasServed, copies }) => [
    `generation ${generation}${untilUnixMs === null ? '' : `, until ${new Date(untilUnixMs).toISOString()}`}${hasServed ? '' : ' (its restore was interrupted)'}`,
    ...copies.map(
      ({ node, host, path, bytes, isFormer }) =>
        `  ${node} on ${host}${isFormer ? ', a former member' : ''}: ${path}, ${formatBytes(bytes)}`,
    ),
  ]);
  const unknown = unknownOn.length === 0 ? [] : [`Unknown for ${listed(unknownOn)}: no answer.`];
  const save = ['cluster', 'backup', cluster, '--generation', String(generations[0]?.generation), '--to', 'FILE'];
  if (lines.length > 0) return [...lines, ...unknown, `To save it as a backup: ${commandLine(save)}`];
  return unknown.length === 0 ? ['No data is set aside.'] : [...unknown, 'No other host has data set aside.'];
}
