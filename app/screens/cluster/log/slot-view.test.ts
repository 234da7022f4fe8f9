import { expect, it } from 'vitest';
import { slotRangeToFetch, clampSlotViewport, scrollToSlot, slotAfterKeyPress } from './slot-view.ts';

it('the Paxos log view scrolls only within the log, with some space after the newest slot', () => {
  expect(clampSlotViewport({ first: -50, visible: 60 }, 1_000_000)).toBe(1);
  expect(clampSlotViewport({ first: 2_000_000, visible: 60 }, 1_000_000)).toBe(999_943);
  expect(clampSlotViewport({ first: 500.5, visible: 60 }, 1_000_000)).toBe(500.5);
  expect(clampSlotViewport({ first: 9, visible: 60 }, 5)).toBe(1);
});

it('the Paxos log view scrolls just far enough to show a nearby slot, and centres a distant one', () => {
  const view = { first: 100, visible: 60 };
  expect(scrollToSlot(view, 130)).toBe(100);
  expect(scrollToSlot(view, 160)).toBe(104);
  expect(scrollToSlot(view, 99)).toBe(96);
  expect(scrollToSlot(view, 5000)).toBe(4970);
});

it('in the Paxos log view, the arrow, page, Home and End keys move the selected slot within the log', () => {
  const at = { slot: 500, visible: 60.5, begins: 200, newest: 540 };
  const after = (key: string, shiftKey = false) => slotAfterKeyPress({ key, shiftKey }, at);
  expect(['ArrowLeft', 'ArrowRight', 'PageUp', 'PageDown', 'Home', 'End', 'x'].map((key) => after(key))).toEqual([
    499,
    501,
    440,
    540,
    200,
    540,
    null,
  ]);
  expect(after('ArrowLeft', true)).toBe(490);
  expect(after('PageUp', true)).toBe(1);
});

it('the Paxos log view fetches more slots than are visible, and the same range after a small scroll', () => {
  const asked = slotRangeToFetch({ first: 1000, visible: 60 });
  expect(slotRangeToFetch({ first: 1010.4, visible: 60 })).toEqual(asked);
  for (const first of [960, 1000, 1023.9]) {
    const { fromSlot, count } = slotRangeToFetch({ first, visible: 60 });
    expect(fromSlot).toBeLessThanOrEqual(first);
    expect(fromSlot + count).toBeGreaterThan(first + 60);
  }
  expect(slotRangeToFetch({ first: 1, visible: 60 }).fromSlot).toBe(1);
  expect(slotRangeToFetch({ first: 5000, visible: 4000 }).count).toBe(512);
});
