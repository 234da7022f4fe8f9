/** `synod host label`, and the labels that other commands are given. */
import type { Command } from 'commander';
import { type Labels, labelKeySchema, labelOf, readLabels, showLabels } from '../../contract/labels.ts';
import type { HostView } from '../../contract/model.ts';
import { commandLine } from '../again.ts';
import { type GlobalOptions, note, printResult, UsageError, withEngine } from '../context.ts';
import { findHost } from '../find.ts';
import { joinByComma } from '../options.ts';
import { resolveStateDir } from '../state-dir.ts';

/** Throws UsageError. */
export function parseLabels(text: string): Labels {
  const labels = readLabels(text);
  if (typeof labels === 'string') throw new UsageError(labels);
  return labels;
}

export function addHostLabelCommand(host: Command, program: Command): void {
  host
    .command('label')
    .argument('<hosts>', 'one host, or several separated by commas')
    .argument('[labels...]', 'such as rack=r1 site=a; other labels stay')
    .option('--remove <key>', 'remove the label with this key; can be repeated', joinByComma)
    .description('say in which rack or site hosts are; without labels, show them')
    .action(async (names: string, words: string[], given: { remove?: string }) => {
      const options = program.opts<GlobalOptions>();
      const added = parseLabels(words.join(' '));
      const labels = { ...added, ...removed(given.remove, added) };
      await withEngine(resolveStateDir(options.state), async (client) => {
        const fleet = await client.fleet.get();
        const before = names.split(',').map((name) => findHost(fleet, name.trim()));
        const hosts: HostView[] = [];
        for (const { hostId } of before) hosts.push(await client.hosts.label({ hostId, labels }));
        printResult(options, { ok: true, hosts }, () =>
          hosts.map((one) => `${one.name}: ${showLabels(one).join(' ') || 'no labels'}`),
        );
        for (const { name, nodes, settings } of fleet.clusters) {
          const isInSite = (one: { labels?: Labels | undefined }) => labelOf(one, 'site') === settings?.leaderSite;
          const hasMoved = hosts.some((one) =>
            nodes.some((node) => node.hostId === one.hostId && isInSite(node) !== isInSite(one)),
          );
          if (settings?.leaderSite !== undefined && hasMoved)
            note(
              `${name} prefers site ${settings.leaderSite} for its leader. To tell its nodes: ${commandLine(['cluster', 'apply', name, '--yes'])}`,
            );
        }
      });
    });
}

function removed(text: string | undefined, added: Labels): Record<string, null> {
  const keys = text?.toLowerCase().split(',') ?? [];
  for (const key of keys) {
    if (!labelKeySchema.safeParse(key).success)
      throw new UsageError(`--remove takes a key, such as rack, not "${key}"`);
    if (Object.hasOwn(added, key)) throw new UsageError(`${key} is both set and removed`);
  }
  return Object.fromEntries(keys.map((key) => [key, null]));
}
