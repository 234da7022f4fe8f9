/** Recognises the steps that a plan shows as changed settings instead of as changed files. */
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { type ConfiguredSettings, changedSettingNames, settingValuesOf } from '../../../../contract/settings.ts';
import { parseJsonAs } from '../../../state/basics/attempt.ts';
import type { HostStep } from './host-plan.ts';
import type { ObservedHost } from './observed-host.ts';

const configSchema = z.record(z.string(), z.unknown());

/** False if the node's configuration differs in anything else, such as a value that was edited on the host. */
export function isSettingsStep(
  step: HostStep | undefined,
  { contents }: Pick<ObservedHost, 'contents'>,
  cluster: ConfiguredSettings & { readonly lastApplied?: ConfiguredSettings | undefined },
): boolean {
  if (step?.resource.kind !== 'file' || !step.resource.path.endsWith('/config.json')) return false;
  const [before, after] = [contents.get(step.resource.path), step.resource.content].map((text) =>
    parseJsonAs(configSchema, text),
  );
  if (!before || !after) return false;
  const { lastApplied = cluster } = cluster;
  const changed: readonly string[] = changedSettingNames(lastApplied, cluster);
  const applied: Readonly<Record<string, unknown>> = settingValuesOf(lastApplied);
  const isExpected = (key: string) =>
    key === 'isInLeaderSite'
      ? changed.includes('leaderSite')
      : changed.includes(key) && isDeepStrictEqual(before[key], applied[key]);
  const differing = Object.keys({ ...before, ...after }).filter((key) => !isDeepStrictEqual(before[key], after[key]));
  return differing.length > 0 && differing.every(isExpected);
}
