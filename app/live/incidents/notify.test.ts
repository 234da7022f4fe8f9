import { afterEach, expect, it, vi } from 'vitest';
import { areNotificationsEnabled } from './notify.ts';

afterEach(() => void vi.unstubAllGlobals());

it.each([
  ['granted', true],
  ['default', false],
])('by default, with the browser permission "%s", incident notifications are on: %s', (permission, notifies) => {
  vi.stubGlobal('window', globalThis);
  vi.stubGlobal('Notification', { permission });
  expect(areNotificationsEnabled()).toBe(notifies);
});
