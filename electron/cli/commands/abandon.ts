/** `synod cluster abandon`. */
import type { Command } from 'commander';
import { act } from '../act.ts';
import { addConsentOption, agree, type Consent, refuseOtherName } from '../consent.ts';
import { type GlobalOptions, printResult, withEngine } from '../context.ts';
import { describeOutcome } from '../follow.ts';
import { observedCluster } from '../observed.ts';
import { resolveStateDir } from '../state-dir.ts';

const HOW = `
A node that was to join is given up, half a move ends where the data are whole, and
settings go back to those last applied. If nothing else is unfinished, a replacement of
certificates is given up. No host is changed: \`cluster plan\` shows what is left to do,
and \`cluster apply\` does it.

A destroy can be abandoned until it has deleted something, and a restore or recovery until
its nodes have served: they then start at once with the data from before.

An operation that still runs must first be stopped with \`cluster stop-operation\`.`;

export function addAbandonCommand(program: Command, cluster: Command): void {
  addConsentOption(cluster.command('abandon'))
    .argument('<cluster>')
    .description('give up a change that did not finish')
    .option('--confirm <cluster>', "like --yes, but only if this is the cluster's name")
    .addHelpText('after', HOW)
    .action(async (nameOrId: string, given: Consent) => {
      const options = program.opts<GlobalOptions>();
      await withEngine(resolveStateDir(options.state), async (client) => {
        const { clusterId, name, nodes, keys } = await observedCluster(client, nameOrId);
        refuseOtherName(given, name);
        const action = { kind: 'abandon', clusterId } as const;
        const { refusals, warnings, consent } = await client.actions.preview(action);
        const asks = refusals.length === 0 && (keys?.replacement || nodes.some(({ standing }) => standing !== 'voter'));
        if (asks) await agree(given, { what: warnings.join(' '), name, isTyped: true });
        const operation = await act(client, action, { ...given, shown: asks ? consent : undefined });
        printResult(options, { ok: true, operation }, () => describeOutcome(operation));
      });
    });
}
