// The kinds of service that several lists of scenarios release.

export const SERVICE = { rps: 20, errorRate: 0.002 } as const;
export const BUSY_SERVICE = { ...SERVICE, rps: 300 } as const;
export const JVM = { ...SERVICE, exporter: 'spring' } as const;
