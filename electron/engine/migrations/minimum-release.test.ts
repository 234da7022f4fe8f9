import { expect, it } from 'vitest';
import { describeUpgradeOutage, repairBeforeUpgradeAdvice, upgradeNeedFor } from './minimum-release.ts';

const versionsIn = (text = '') => text.match(/\d+\.\d+\.\d+/g);

it.for([
  ['0.7.0', ['0.8.0']],
  ['0.6.0', ['0.7.0', '0.8.0']],
  ['0.1.0', ['0.7.0', '0.8.0']],
] as const)(
  'the upgrade advice for a cluster of %s names the consoles %j in turn, and only the first for a repair',
  ([release, bridges]) => {
    const need = upgradeNeedFor('orders', `${release}-abc`);
    expect(versionsIn(need.nextStep)).toEqual(bridges);
    expect(versionsIn(describeUpgradeOutage(need))).toEqual([release, ...bridges]);
    expect(versionsIn(repairBeforeUpgradeAdvice(need))).toEqual([bridges[0]]);
    expect(versionsIn(upgradeNeedFor('orders', release, 'a restore').nextStep)).toEqual([bridges[0]]);
  },
);
