/** Recognises the steps that a plan shows as changed settings instead of as changed files. */
import * as z from 'zod';
import { tryParseJson } from '../../../../../cluster-node/shared/contract/common/parse-json.ts';
import { type ConfiguredSettings, changedSettingNames, settingValuesOf } from '../../../../contract/model/settings.ts';
import { canonicalJson } from './canonical-json.ts';
import type { HostStep } from './host-plan.ts';
import type { ObservedHost } from './observed-host.ts';

const configSchema = z.record(z.string(), z.unknown());

const isSame = (one: unknown, other: unknown) => canonicalJson(one) === canonicalJson(other);

/** False if the node's configuration differs in anything else, such as a value that was edited on the host. */
export function isSettingsStep(
  step: HostStep | undefined,
  { contents }: Pick<ObservedHost, 'contents'>,
  cluster: ConfiguredSettings & { readonly lastApplied?: ConfiguredSettings | undefined },
): boolean {
  if (step?.resource.kind !== 'file' || !step.resource.path.endsWith('/config.json')) return false;
  const [before, after] = [contents.get(step.resource.path), step.resource.content].map((text) =>
    tryParseJson(configSchema, text),
  );
  if (!before || !after) return false;
  const { lastApplied = cluster } = cluster;
  const changed: readonly string[] = changedSettingNames(lastApplied, cluster);
  const applied: Readonly<Record<string, unknown>> = settingValuesOf(lastApplied);
  const isExpected = (key: string) =>
    key === 'isInLeaderSite'
      ? changed.includes('leaderSite')
      : changed.includes(key) && isSame(before[key], applied[key]);
  const differing = Object.keys({ ...before, ...after }).filter((key) => !isSame(before[key], after[key]));
  return differing.length > 0 && differing.every(isExpected);
}
