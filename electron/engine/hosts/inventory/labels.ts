/** Takes a host's labels from its variables. One that cannot be read is left out with a warning, which never has its value. Pure. */
import { labelValueSchema } from '../../../../cluster-node/shared/contract/cluster/cluster-settings.ts';
import { readLabelSources } from '../../../contract/inventory.ts';
import { changedLabels, type Labels } from '../../../contract/labels.ts';
import type { ListedHost } from './inventory.ts';
import { textOf, whyUnread } from './login.ts';
import { located } from './problems.ts';

export function inventoryLabels(host: ListedHost, labelFrom = ''): { labels: Labels | undefined; warnings: string[] } {
  const found = new Map<string, string>();
  const warnings: string[] = [];
  for (const [key, name] of sourcesIn(labelFrom)) {
    const variable = host.variable(name);
    if (variable === undefined || variable.value === null || variable.value === '') continue;
    // As numbers, the racks 1.1 and 1.10 would be one.
    const { data: value, error } = labelValueSchema.safeParse((variable.digits ?? textOf(variable)).toLowerCase());
    const problem = whyUnread(variable) ?? (error && `is not valid: ${error.issues[0]?.message}`);
    if (problem)
      warnings.push(located(variable.origin, `${name} ${problem}. The label ${key} is therefore not set from it.`));
    else if (value !== undefined) found.set(key, value);
  }
  return { labels: changedLabels(undefined, Object.fromEntries(found)), warnings };
}

/** Names the variables that were asked for, but that no host has. */
export function missingSources(hosts: readonly ListedHost[], labelFrom = ''): string[] {
  const usual = sourcesIn('');
  return [...sourcesIn(labelFrom)]
    .filter(([key, name]) => usual.get(key) !== name && !hosts.some((host) => host.variable(name)))
    .map(([key, name]) => `No host has the variable ${name}, so no host gets the label ${key}.`);
}

function sourcesIn(labelFrom: string): Map<string, string> {
  const sources = readLabelSources(labelFrom);
  if (typeof sources === 'string') throw new RangeError(sources);
  return sources;
}
