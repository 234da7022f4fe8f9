import { expect, it } from 'vitest';
import { clusterVersionsOf, describeClusterVersions } from './cluster-versions.ts';

const running = (...versions: (string | null)[]) => ({
  nodes: versions.map((version) => ({ sample: version === null ? null : { version } })),
});

it.for([
  ['one version', running('0.9.0', '0.9.0'), ['0.9.0'], '0.9.0'],
  ['an upgrade under way', running('0.10.0', '0.9.0', '0.10.0'), ['0.9.0', '0.10.0'], '0.9.0 and 0.10.0'],
  ['a stopped node', running('0.9.0', null), ['0.9.0'], '0.9.0 (1 unknown)'],
  ['no node that reports', running(null, null), null, null],
  [
    'a release that is too old',
    { ...running(null), needsUpgrade: { release: '0.7.0', isBlocked: false } },
    ['0.7.0'],
    '0.7.0',
  ],
] as const)('a cluster with %s is listed with the software versions that are known', ([, cluster, versions, text]) => {
  expect([clusterVersionsOf(cluster), describeClusterVersions(cluster)]).toEqual([versions, text]);
});
