/** Gives the page a port to the engine and functions to raise its window and set its theme, and nothing else. */
import { contextBridge, ipcRenderer } from 'electron';

contextBridge.exposeInMainWorld('synodDesktop', {
  showWindow: () => ipcRenderer.send('synod:show'),
  setTheme: (theme: string) => ipcRenderer.send('synod:theme', theme),
});
ipcRenderer.on('synod:port', (event) => window.postMessage('synod:port', window.origin, event.ports));

/** The part of the page's `window` that is used here. This project is compiled without the DOM types. */
declare const window: {
  readonly origin: string;
  postMessage(message: string, targetOrigin: string, transfer: readonly unknown[]): void;
};
