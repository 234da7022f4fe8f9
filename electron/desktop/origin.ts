/** Origin of the renderer's files. */
export const APP_ORIGIN = 'synod://console';

/** `appId` in electron-builder.yml. */
export const APP_ID = 'org.synod.console';
