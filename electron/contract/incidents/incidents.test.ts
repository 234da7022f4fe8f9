import { expect, it } from 'vitest';
import { type Incident, periodAroundIncident } from './incidents.ts';

const incident = (fromSecond: number, toSecond: number, clusterId = 'c-1') =>
  ({ clusterId, beganAtUnixMs: fromSecond * 1000, endedAtUnixMs: toSecond * 1000 }) as Incident;

it("the time range that is analysed around an incident excludes the cluster's other incidents, unless they overlap it", () => {
  const own = incident(100, 110);
  const around = (...others: Incident[]) => periodAroundIncident(own, 900_000, [own, ...others]);
  expect(around(incident(90, 105), incident(80, 96, 'c-2'))).toEqual({ fromUnixMs: 70_000, toUnixMs: 140_000 });
  expect(around(incident(70, 80), incident(120, 130))).toEqual({ fromUnixMs: 90_000, toUnixMs: 115_000 });
});
