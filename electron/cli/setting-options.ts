/** The options for a cluster's settings, which several commands share. */
import { isDeepStrictEqual } from 'node:util';
import { type Command, InvalidArgumentError } from 'commander';
import type { ClusterView } from '../contract/model.ts';
import {
  type ClusterSettings,
  changedSettings,
  readSetting,
  type SettingName,
  type SettingsChange,
  settingNames,
  settingTexts,
} from '../contract/settings.ts';
import { commandLine } from './again.ts';
import { UsageError } from './context.ts';

const options: Readonly<Record<SettingName, { readonly flag: string; readonly value: string }>> = {
  autoCompaction: { flag: '--auto-compaction', value: '<rule>' },
  quotaBytes: { flag: '--quota', value: '<size>' },
  watchProgressMs: { flag: '--watch-progress', value: '<time>' },
  listenMetrics: { flag: '--listen-metrics', value: '<port>' },
};

/** Each option holds the change that it asks for. */
export type SettingOptions = Partial<
  Record<'autoCompaction' | 'quota' | 'watchProgress' | 'listenMetrics', SettingsChange>
>;

/** `defaults` are only shown in the help. */
export function addSettingOptions(command: Command, defaults?: ClusterSettings): Command {
  for (const name of settingNames) {
    const { meaning, forms, show } = settingTexts[name];
    const help = `${meaning}: ${forms}${defaults ? ` (default: ${show(defaults)})` : ''}`;
    command.option(`${options[name].flag} ${options[name].value}`, help, (text: string) => {
      const change = readSetting(name, text);
      if (typeof change === 'string') throw new InvalidArgumentError(`${change}.`);
      return change;
    });
  }
  return command;
}

export function settingsChangeOf(given: SettingOptions): SettingsChange {
  return { ...given.autoCompaction, ...given.quota, ...given.watchProgress, ...given.listenMetrics };
}

/** For commands that use the options only for a new cluster. Throws UsageError rather than ignore them. */
export function assertSameSettings({ name, settings = {} }: ClusterView, given: SettingOptions): void {
  const wanted = changedSettings(settings, settingsChangeOf(given));
  const words = settingNames.flatMap((one) =>
    isDeepStrictEqual(wanted[one], settings[one]) ? [] : [options[one].flag, settingTexts[one].show(wanted)],
  );
  if (words.length === 0) return;
  const configure = commandLine(['cluster', 'configure', name, ...words]);
  throw new UsageError(`the cluster "${name}" exists with other settings. Change them first: ${configure}`);
}
