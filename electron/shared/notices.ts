/** The licences of Synod and of everything that it ships. The build writes them, and the About screen shows them. */

export interface LicenceNotice {
  readonly name: string;
  readonly version?: string;
  /** An SPDX expression, or words where there is none. */
  readonly licence: string;
  readonly text: string;
}

export interface LicenceNotices {
  readonly own: LicenceNotice;
  readonly others: readonly LicenceNotice[];
}

/** In `dist/`, and in `resources/synod` of a desktop package. */
export const LICENCE_NOTICES_FILE = 'NOTICES.txt';

/** Beside the renderer's page; its default export is `LicenceNotices`. A module, because the desktop's page may fetch nothing. */
export const LICENCE_NOTICES_MODULE = 'notices.js';
