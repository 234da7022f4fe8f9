/** Confines the renderer: no navigation, no new windows, no permissions except two, and no files but its own. */
import { join, normalize, sep } from 'node:path';
import { pathToFileURL } from 'node:url';
import { app, net, protocol, session, type WebContents } from 'electron';
import { contentSecurityPolicy } from '../shared/content-policy.ts';
import { APP_ORIGIN } from './origin.ts';

/** Electron accepts this only before the app is ready. */
protocol.registerSchemesAsPrivileged([{ scheme: 'synod', privileges: { standard: true, secure: true } }]);

/** Serves the built renderer in `appDir` as synod://console/. */
export function registerAppProtocol(appDir: string): void {
  protocol.handle('synod', async (request) => {
    const url = new URL(request.url);
    const file = normalize(join(appDir, url.pathname === '/' ? 'index.html' : decodeURIComponent(url.pathname)));
    if (url.host !== 'console' || !file.startsWith(appDir + sep)) return new Response('not found', { status: 404 });
    const found = await net.fetch(pathToFileURL(file).toString());
    const headers = new Headers(found.headers);
    // The renderer reaches the engine through a MessagePort and needs no network.
    headers.set('content-security-policy', contentSecurityPolicy("'none'"));
    headers.set('x-content-type-options', 'nosniff');
    return new Response(found.body, { status: found.status, headers });
  });
}

/** For notifications and for copy buttons. Reading the clipboard is not allowed; pasting needs no permission. */
const ALLOWED: ReadonlySet<string> = new Set(['notifications', 'clipboard-sanitized-write']);

/** Refuses all other permissions and all requests except for our own files. */
export function lockDownSession(appDir: string): void {
  const ownFiles = pathToFileURL(appDir + sep).toString();
  const isAllowed = (permission: string) => ALLOWED.has(permission);
  session.defaultSession.setPermissionRequestHandler((_contents, permission, answer) => answer(isAllowed(permission)));
  session.defaultSession.setPermissionCheckHandler((_contents, permission) => isAllowed(permission));
  session.defaultSession.setDevicePermissionHandler(() => false);
  session.defaultSession.webRequest.onBeforeRequest((details, answer) => {
    // The synod: protocol reads the renderer's files through this session, and `blob:` lets the renderer save files
    // that it created.
    const allowed = [`${APP_ORIGIN}/`, `blob:${APP_ORIGIN}/`, 'devtools:', ownFiles].some((start) =>
      details.url.startsWith(start),
    );
    answer({ cancel: !allowed });
  });
  session.defaultSession.on('will-download', (_event, item) => {
    const name = item.getFilename();
    item.setSaveDialogOptions({ title: `Save ${name}`, defaultPath: join(app.getPath('downloads'), name) });
  });
  app.on('web-contents-created', (_event, contents) => confine(contents));
}

/** Forbids navigation, new windows and webviews. */
function confine(contents: WebContents): void {
  contents.on('will-navigate', (event) => event.preventDefault());
  contents.on('will-redirect', (event) => event.preventDefault());
  contents.on('will-attach-webview', (event) => event.preventDefault());
  contents.setWindowOpenHandler(() => ({ action: 'deny' }));
}
