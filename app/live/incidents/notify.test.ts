import { afterEach, expect, it, vi } from 'vitest';
import { areNotificationsEnabled } from './notify.ts';

afterEach(() => void vi.unstubAllGlobals());

it.each([
  ['granted', true],
  ['default', false],
])('without a stored preference and with the permission "%s", notifies: %s', (permission, notifies) => {
  vi.stubGlobal('window', globalThis);
  vi.stubGlobal('Notification', { permission });
  expect(areNotificationsEnabled()).toBe(notifies);
});
