/**
 * Draws the calls of a violation, each as a bar from its request to its answer. Only their order matters, so the moments are
 * evenly spaced: a call of 2 ms stays visible beside one of 10 s.
 */
import type { DrillPicture, ShownCall } from '../../../contract/drills.ts';
import { caption, element, picture, WIDTH } from './markup.ts';

const LEFT = 140;
const RIGHT = WIDTH - 40;
const ROW_HEIGHT = 44;
const MAX_LABELS = 10;

export function counterexamplePicture(calls: readonly ShownCall[]): DrillPicture {
  const moments = [...new Set(calls.flatMap((call) => [call.calledAtMs, call.returnedAtMs]))].sort((a, b) => a - b);
  const x = (ms: number) => LEFT + (moments.indexOf(ms) / Math.max(1, moments.length - 1)) * (RIGHT - LEFT);
  const bottom = calls.length * ROW_HEIGHT + 4;
  const axis = moments
    .filter((_, at) => at % Math.ceil(moments.length / MAX_LABELS) === 0)
    .flatMap((ms) => [
      element('line', { x1: x(ms), x2: x(ms), y1: 0, y2: bottom }),
      element('text', { x: x(ms), y: bottom + 15, 'text-anchor': 'middle' }, `${(ms / 1000).toFixed(3)} s`),
    ]);
  const rows = calls.flatMap(({ client, calledAtMs, returnedAtMs, text }, row) => {
    const [left, right, y] = [x(calledAtMs), x(returnedAtMs), row * ROW_HEIGHT + 22];
    const tone = returnedAtMs === moments.at(-1) ? { class: 'bad' } : {};
    return [
      element('text', { x: 0, y: y + 11 }, client),
      caption(text, { left: left + 4, right: right - 4, y: y - 6 }),
      element('rect', { ...tone, x: left, y, width: Math.max(3, right - left), height: 14, rx: 3 }),
    ];
  });
  const title =
    'Counterexample: the last response contradicts the requests before it. Each bar spans from request to response.';
  return picture(title, bottom + 22, [...axis, ...rows]);
}
