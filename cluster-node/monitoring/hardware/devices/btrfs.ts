/** btrfs' own state (btrfs(5), "Sysfs interface"). A removed drive is reported as missing only at the next mount. */
import type { StorageLayer } from '../../../shared/contract/host/devices.ts';
import { mapSequentially, listKernelFolder, readKernelFile } from '../../metrics/kernel-files.ts';
import { kernelDeviceNameOf } from '../../metrics/mount-devices.ts';
import { blockDeviceStack } from './block-devices.ts';
import {
  type DeviceStack,
  deviceStackOf,
  hasUncoveredDriveLoss,
  type DeviceSources,
  withLayerState,
} from './device-stack.ts';

/** These match /sys and `btrfs device stats`. The counters last until somebody resets them. */
const LOST_WRITES = /(write|flush)(_io)?_errs +[1-9]/;
const ANY_ERRORS = /_errs +[1-9]/;

export async function btrfsDeviceStack(uuid: string, sources: DeviceSources): Promise<DeviceStack> {
  const folder = `${sources.sys}/fs/btrfs/${uuid}`;
  const ids = listKernelFolder(`${folder}/devinfo`);
  const ofEach = (file: string) => mapSequentially(ids, (id) => readKernelFile(`${folder}/devinfo/${id}/${file}`));
  const errors = (await ofEach('error_stats')).join('\n');
  const isReplacing = (await ofEach('replace_target')).includes('1');
  const report = isReplacing || ANY_ERRORS.test(errors) ? await reportOn(uuid, sources) : '';
  const failed = await failedIn(ids.length > 1 ? report : '', sources);
  const members = await mapSequentially(listKernelFolder(`${folder}/devices`), async (name) =>
    withLayerState(await blockDeviceStack(name, sources), failed.includes(name) ? 'failed' : undefined),
  );
  const isLacking =
    members.some(hasUncoveredDriveLoss) ||
    (await ofEach('missing')).includes('1') ||
    (ids.length > 1 && LOST_WRITES.test(errors));
  const profiles = listKernelFolder(`${folder}/allocation/data`).filter((one) => /^(raid|single$|dup$)/.test(one));
  const percent = /([\d.]+)% done/.exec(report)?.[1];
  const top = {
    kind: 'btrfs',
    name: (await readKernelFile(`${folder}/label`)) || uuid.slice(0, 8),
    detail: profiles.join(' and '),
    state:
      members.some(hasUncoveredDriveLoss) && !profiles.some((one) => /^raid[1-9]/.test(one))
        ? 'failed'
        : stateOf({ isLacking, isReplacing, errors }),
    ...(isReplacing && percent && { progressRatio: Number(percent) / 100 }),
  } as const;
  return deviceStackOf(
    top.state === 'unknown' ? { ...top, why: "kernels before 5.14 do not show btrfs' errors" } : top,
    members,
  );
}

function stateOf({
  isLacking,
  isReplacing,
  errors,
}: {
  isLacking: boolean;
  isReplacing: boolean;
  errors: string;
}): StorageLayer['state'] {
  if (isLacking) return isReplacing ? 'rebuilding' : 'degraded';
  if (isReplacing) return 'syncing';
  if (ANY_ERRORS.test(errors)) return 'errors';
  return errors.trim() === '' ? 'unknown' : 'online';
}

/** /sys has neither the progress of a replacement, nor the names of the devices with errors. */
async function reportOn(uuid: string, { ask }: DeviceSources): Promise<string> {
  return (await ask('btrfs')).split(/^Label: .* uuid: /m).find((one) => one.startsWith(uuid)) ?? '';
}

function failedIn(report: string, sources: DeviceSources): Promise<string[]> {
  const lines = report.split('\n').filter((line) => LOST_WRITES.test(line));
  return mapSequentially(lines, (line) => kernelDeviceNameOf(/^\[(.*)\]/.exec(line)?.[1] ?? '', sources));
}
