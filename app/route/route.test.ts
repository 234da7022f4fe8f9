import { expect, it } from 'vitest';
import { clusterTabs, formatRoute, formatRouteAtTime, hostTabs, parseRoute } from './route.ts';

it('every route of the console survives formatting as a URL and parsing', () => {
  for (const tab of clusterTabs) {
    const route = { screen: 'cluster', clusterId: 'c-ab12cd34', tab } as const;
    expect(parseRoute(formatRoute(route))).toEqual(route);
  }
  for (const tab of hostTabs) {
    const route = { screen: 'host', hostId: 'h-ab12cd34', tab } as const;
    expect(parseRoute(formatRoute(route))).toEqual(route);
  }
  for (const screen of ['fleet', 'audit', 'settings', 'about'] as const)
    expect(parseRoute(formatRoute({ screen }))).toEqual({ screen });
});

it("the console's route to one node's logs survives formatting as a URL and parsing", () => {
  const route = { screen: 'cluster', clusterId: 'c-ab12cd34', tab: 'journal', nodeId: 'n-ab12cd34' } as const;
  expect(parseRoute(formatRoute(route))).toEqual(route);
});

it("the console's URL for the Paxos log page keeps a valid slot number, and ignores an invalid one", () => {
  const route = { screen: 'cluster', clusterId: 'c-ab12cd34', tab: 'log' } as const;
  expect(parseRoute(formatRoute({ ...route, slot: 8_204_117 }))).toEqual({ ...route, slot: 8_204_117 });
  for (const detail of ['0', '-3', '1e9', 'x', '9'.repeat(16)])
    expect(parseRoute(`${formatRoute(route)}/${detail}`)).toEqual(route);
});

it("the console's URL for a stored key preserves any characters in the key's name", () => {
  const route = { screen: 'cluster', clusterId: 'c-ab12cd34', tab: 'data' } as const;
  for (const key of ['config/', 'a b/ü#?%', String.raw`two\nlines`])
    expect(parseRoute(formatRoute({ ...route, key }))).toEqual({ ...route, key });
  expect(parseRoute(`${formatRoute(route)}/100%`)).toEqual({ ...route, key: '100%' });
});

it.each(['', '#', '#/', '#/nonsense', '#/cluster', '#/cluster/', '#token=abc'])('"%s" opens the fleet page', (hash) => {
  expect(parseRoute(hash)).toEqual({ screen: 'fleet' });
});

it('a console URL with an unknown or missing tab opens the overview tab', () => {
  expect(parseRoute('#/host/h-ab12cd34')).toEqual({ screen: 'host', hostId: 'h-ab12cd34', tab: 'overview' });
  expect(parseRoute('#/cluster/c-ab12cd34/later')).toEqual({
    screen: 'cluster',
    clusterId: 'c-ab12cd34',
    tab: 'overview',
  });
});

it('parsing a route ignores the query after "?"', () => {
  expect(parseRoute('#/cluster/c-ab12cd34/nodes?last=1h')).toMatchObject({ clusterId: 'c-ab12cd34', tab: 'nodes' });
});

it("a link to a host's page keeps the time range selected for charts, and a link to the incident list drops it", () => {
  const host = { screen: 'host', hostId: 'h-ab12cd34', tab: 'overview' } as const;
  expect(formatRouteAtTime(host, 'last=30d&view=x')).toBe('#/host/h-ab12cd34/overview?last=30d');
  expect(formatRouteAtTime({ screen: 'incidents' }, 'last=30d')).toBe('#/incidents');
});

it('a link to the incident list keeps a fixed time range only if the list is for one cluster', () => {
  const period = 'from=2026-12-17T22:00:00Z&to=2026-12-17T23:00:00Z';
  expect(formatRouteAtTime({ screen: 'incidents' }, period)).toBe('#/incidents');
  expect(formatRouteAtTime({ screen: 'incidents', clusterId: 'c-1' }, period)).toBe(`#/incidents/c-1?${period}`);
});
