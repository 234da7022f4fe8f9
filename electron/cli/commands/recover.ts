/** `synod cluster recover`: gives the account of the loss, then lets the nodes that are left serve again. */
import type { Command } from 'commander';
import type { RecoveryPreview } from '../../contract/recovery.ts';
import { addConsentOption, type Consent, refuseOtherName } from '../consent.ts';
import { type GlobalOptions, printResult, withEngine } from '../context.ts';
import { findCluster, findNodeOrFormer } from '../find.ts';
import { describeOutcome, follow, waitingFor } from '../follow.ts';
import type { Lines } from '../lines.ts';
import { joinByComma } from '../options.ts';
import { print } from '../output.ts';
import { resolveStateDir } from '../state-dir.ts';
import { table } from '../table.ts';
import { confirmName } from '../terminal.ts';
import { tellFirst } from '../told-first.ts';

const HOW = `
Reads every disk that is left, also of nodes that cannot start, and shows what is
kept and what may be lost. Then the nodes whose hosts answer serve again, with the
same endpoints and certificates. Their data is set aside, never deleted. The other
nodes are refused from then on, and stopped as soon as their hosts answer.
It stops if a lost host answers again before the recovered nodes have served.
After an interruption, the same command continues it, and \`cluster abandon\` gives it up.
Exit codes: 0 done, 1 refused or failed, 2 only shown.`;

interface RecoverOptions extends Consent {
  readonly without?: string;
  readonly acceptLoss?: boolean;
  readonly why?: string;
}

export function addRecoverCommand(program: Command, cluster: Command): void {
  addConsentOption(
    cluster
      .command('recover')
      .argument('<cluster>')
      .description('serve again after a majority of the nodes is lost for good')
      .option('--confirm <name>', "the cluster's name; like --yes, but only if it is correct"),
  )
    .option(
      '--without <nodes>',
      'leave out these nodes, separated by commas; disks are used unless logs differ',
      joinByComma,
    )
    .option(
      '--accept-loss',
      'go on even if no present data is left, or if what only a running node has cannot be saved',
    )
    .option('--why <text>', 'the reason, for the audit')
    .addHelpText('after', HOW)
    .action(async (nameOrId: string, given: RecoverOptions) => {
      const options = program.opts<GlobalOptions>();
      await withEngine(resolveStateDir(options.state), async (client) => {
        const found = findCluster(await client.fleet.get(), nameOrId);
        const { clusterId, name } = found;
        refuseOtherName(given, name);
        const wish = {
          clusterId,
          without: (given.without?.split(',') ?? []).map((node) => findNodeOrFormer(found, node).nodeId),
        };
        const preview = await waitingFor('reading the disks', client.recoveries.preview(wish));
        const isAgreed = given.yes === true || given.confirm !== undefined;
        if (preview.refusals.length === 0 && (isAgreed || !options.json))
          print(describeLoss(preview), isAgreed ? 'stderr' : 'stdout');
        const ask = () => confirmName(`This gives up the other nodes of ${name}, and what only they have.`, name);
        if (!(await tellFirst(preview, { options, isAgreed, ask, confirmed: name, refusalsAdvise: true }))) return;
        const { operationId } = await client.recoveries.run({
          ...wish,
          survivors: preview.nodes.filter(({ survives }) => survives).map(({ nodeId }) => nodeId),
          confirmName: name,
          consent: preview.consent,
          // Who has typed the name has read the warning.
          acceptLoss: given.acceptLoss === true || (preview.losesAll && !isAgreed),
          why: given.why ?? null,
        });
        const operation = await follow(client, operationId);
        printResult(options, { ok: true, clusterId, preview, operation }, () => describeOutcome(operation));
      });
    });
}

function describeLoss({ nodes, account }: RecoveryPreview): Lines {
  const rows = nodes.map(({ name, host, survives, found }) => [name, host, survives ? 'serves' : 'former', found]);
  const entries = (account?.entries ?? []).flatMap(({ label, text, details }) => [
    `${label}: ${text}`,
    ...details.map((line) => `  ${line}`),
  ]);
  return [table(['node', 'host', 'afterwards', 'disk'], rows), '', ...(entries.length === 0 ? [] : [...entries, ''])];
}
