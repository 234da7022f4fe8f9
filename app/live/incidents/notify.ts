/** Desktop notifications of incidents. In a browser they are off until the operator grants the permission. */

import { desktopBridge } from '../../state/desktop.ts';
import { notificationsPreference } from '../../state/preferences.ts';

export type NotificationAccess = NotificationPermission | 'absent';

export function notificationPermission(): NotificationAccess {
  return 'Notification' in window ? Notification.permission : 'absent';
}

/** Asks for permission and switches notifications on if it is granted. Returns the answer. */
export async function enableNotifications(): Promise<NotificationAccess> {
  const permission = 'Notification' in window ? await Notification.requestPermission() : 'absent';
  notificationsPreference.choose(permission === 'granted' ? 'on' : 'off');
  return permission;
}

export function areNotificationsEnabled(): boolean {
  return notificationsPreference.store.get() === 'on' && notificationPermission() === 'granted';
}

export function sendTestNotification(): void {
  notifyDesktop({ title: 'Synod', text: 'Incidents will be shown like this.', tag: 'try', hash: location.hash });
}

export function notifyDesktop({
  title,
  text,
  tag,
  hash,
}: {
  title: string;
  text: string;
  tag: string;
  hash: string;
}): void {
  if (!areNotificationsEnabled()) return;
  const shown = new Notification(title, { body: text, tag });
  shown.addEventListener('click', () => {
    window.focus();
    desktopBridge?.showWindow();
    location.hash = hash;
    shown.close();
  });
}
