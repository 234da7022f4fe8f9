/** The library that makes certificates, after the polyfill that it needs. */
import 'reflect-metadata';

export * as x509 from '@peculiar/x509';
