/** The operating system of this computer. Only this folder may ask Node for it; the linter sees to that. */

export type OperatingSystem = 'linux' | 'mac' | 'windows';

/** Other systems of the Unix family are treated like Linux. */
export const currentOs: OperatingSystem =
  process.platform === 'win32' ? 'windows' : process.platform === 'darwin' ? 'mac' : 'linux';

/** System and architecture of the running Node, in its own names: `linux-x64`. */
export const currentPlatformArch = `${process.platform}-${process.arch}`;

/** Why this computer cannot run nodes itself, and what to do instead. null: it can. */
export const whyCannotHostNodes: { readonly message: string; readonly nextStep: string } | null =
  process.platform === 'linux'
    ? null
    : {
        message: 'This computer cannot be a host, because nodes run only on Linux.',
        nextStep:
          currentOs === 'windows'
            ? 'Run Synod inside WSL 2 for a trial, or add Linux machines as hosts.'
            : 'Run Synod on a Linux machine, which may be virtual, or add Linux machines as hosts.',
      };

export const desktopConventions = {
  /** A Mac's menu begins with the application's own, and closing the window does not quit. */
  hasApplicationMenu: currentOs === 'mac',
  /** The keyring is a service that may be missing. Windows and macOS always have theirs. */
  usesSecretService: currentOs === 'linux',
  /** The installer for Windows does not register the application's links. */
  registersOwnLinks: currentOs === 'windows',
  /** Windows shows an application's notifications only if it has the ID of its shortcut in the Start menu. */
  needsApplicationId: currentOs === 'windows',
  hasDisplay: (): boolean => currentOs !== 'linux' || displays().length > 0,
  /** For Electron and Chromium. They go by XDG_SESSION_TYPE, and give up if that names a display that is not there. */
  displaySwitches: (): string[] => {
    const present = currentOs === 'linux' ? displays() : [];
    return present.length === 1 ? [`--ozone-platform=${present[0]}`] : [];
  },
};

function displays(): string[] {
  const variables = { x11: 'DISPLAY', wayland: 'WAYLAND_DISPLAY' };
  return Object.entries(variables).flatMap(([kind, variable]) => (process.env[variable] ? [kind] : []));
}
