/** Desktop notifications of incidents. They are off until the operator switches them on, which asks for permission. */

import { desktop } from '../../state/desktop.ts';
import { notifications } from '../../state/preferences.ts';

export type Permission = NotificationPermission | 'absent';

export function notificationPermission(): Permission {
  return 'Notification' in window ? Notification.permission : 'absent';
}

/** Asks for permission and switches notifications on if it is granted. Returns the answer. */
export async function wantNotifications(): Promise<Permission> {
  const permission = 'Notification' in window ? await Notification.requestPermission() : 'absent';
  notifications.choose(permission === 'granted' ? 'on' : 'off');
  return permission;
}

export function isNotifying(): boolean {
  return notifications.store.get() === 'on' && notificationPermission() === 'granted';
}

export function tryNotification(): void {
  notify({ title: 'Synod', text: 'Incidents will be shown like this.', tag: 'try', hash: location.hash });
}

export function notify({ title, text, tag, hash }: { title: string; text: string; tag: string; hash: string }): void {
  if (!isNotifying()) return;
  const shown = new Notification(title, { body: text, tag });
  shown.addEventListener('click', () => {
    window.focus();
    desktop?.showWindow();
    location.hash = hash;
    shown.close();
  });
}
