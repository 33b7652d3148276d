/**
 * This password does not look random, so only its place in a URL shows that it is a credential. The stack's crashing pods
 * have it too (test/e2e/stack/kwok-stages.yaml).
 */
export const PLANTED_PASSWORD = 'plantedwalrusteapot';

export const PLANTED_URL = `postgres://shop:${PLANTED_PASSWORD}@db/shop`;

/** Adds the planted password to a message of another program, as a program does that quotes its connection string. */
export const withPlantedSecret = (message: string): string => `${message} (${PLANTED_URL})`;
