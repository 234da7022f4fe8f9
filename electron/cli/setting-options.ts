/** The options for a cluster's settings, which several commands share. */
import { isDeepStrictEqual } from 'node:util';
import { type Command, InvalidArgumentError } from 'commander';
import {
  type ClusterSettings,
  changedSettings,
  readSetting,
  type SettingName,
  type SettingsChange,
  settingNames,
  settingTexts,
} from '../contract/settings.ts';

const options: Readonly<Record<SettingName, { readonly flag: string; readonly value: string }>> = {
  autoCompaction: { flag: '--auto-compaction', value: '<rule>' },
  quotaBytes: { flag: '--quota', value: '<size>' },
  watchProgressMs: { flag: '--watch-progress', value: '<time>' },
  listenMetrics: { flag: '--listen-metrics', value: '<port>' },
  maxTxnOps: { flag: '--max-txn-ops', value: '<number>' },
  maxRequestBytes: { flag: '--max-request-bytes', value: '<size>' },
  maxConnections: { flag: '--max-connections', value: '<number>' },
  backupEveryMs: { flag: '--backup-every', value: '<time>' },
  leaderSite: { flag: '--leader-site', value: '<site>' },
  tlsSans: { flag: '--tls-san', value: '<names>' },
};

/** Each option holds the change that it asks for. */
export type SettingOptions = Partial<
  Record<
    | 'autoCompaction'
    | 'quota'
    | 'watchProgress'
    | 'listenMetrics'
    | 'maxTxnOps'
    | 'maxRequestBytes'
    | 'maxConnections'
    | 'backupEvery'
    | 'leaderSite'
    | 'tlsSan',
    SettingsChange
  >
>;

/** `defaults` are only shown in the help. */
export function addSettingOptions(command: Command, defaults?: ClusterSettings): Command {
  for (const name of settingNames) {
    const { meaning, forms, show, isList } = settingTexts[name];
    const help = `${meaning}: ${forms}${defaults ? ` (default: ${show(defaults)})` : ''}`;
    command.option(`${options[name].flag} ${options[name].value}`, help, (text: string, before?: SettingsChange) => {
      // A list grows with each use of its option.
      const change = readSetting(name, isList && before ? `${show(changedSettings({}, before))},${text}` : text);
      if (typeof change === 'string') throw new InvalidArgumentError(`${change}.`);
      return change;
    });
  }
  return command;
}

export function settingsChangeOf(given: SettingOptions): SettingsChange {
  return {
    ...given.autoCompaction,
    ...given.quota,
    ...given.watchProgress,
    ...given.listenMetrics,
    ...given.maxTxnOps,
    ...given.maxRequestBytes,
    ...given.maxConnections,
    ...given.backupEvery,
    ...given.leaderSite,
    ...given.tlsSan,
  };
}

/** The settings that the options would change, as options: with their present values, and with the given ones. */
export function otherSettings(
  settings: ClusterSettings = {},
  given: SettingOptions,
): Record<'now' | 'wanted', string[]> {
  const wanted = changedSettings(settings, settingsChangeOf(given));
  const names = settingNames.filter((one) => !isDeepStrictEqual(wanted[one], settings[one]));
  const words = (values: ClusterSettings) =>
    names.flatMap((one) => [options[one].flag, settingTexts[one].show(values)]);
  return { now: words(settings), wanted: words(wanted) };
}
