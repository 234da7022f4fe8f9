/** The lists of algorithms in ssh_config(5). Pure. */
import { matchesSshPatternList } from './patterns.ts';

/**
 * The algorithms that a setting allows, in order. The setting replaces the usual algorithms, appends to them (`+`), removes
 * some (`-`) or puts some first (`^`). Names that are not supported are left out, so the result may be empty.
 */
export function allowedAlgorithms<Name extends string>(
  setting: string | undefined,
  { usual, supported }: { usual: readonly Name[]; supported: readonly Name[] },
): Name[] {
  if (setting === undefined) return [...usual];
  const list = setting.replace(/^[+^-]/, '');
  const matching = supported.filter((name) => matchesSshPatternList(list, name));
  const named = list.split(',').flatMap((pattern) => matching.filter((name) => matchesSshPatternList(pattern, name)));
  if (setting.startsWith('-')) return usual.filter((name) => !named.includes(name));
  if (setting.startsWith('+')) return [...new Set([...usual, ...named])];
  return [...new Set(setting.startsWith('^') ? [...named, ...usual] : named)];
}
