import type { VersionRole } from '../../base/util/units.ts';

export const getOtherVersion = (version: VersionRole): VersionRole => (version === 'stable' ? 'canary' : 'stable');

export const formatVersionName = (version: VersionRole): string => (version === 'canary' ? 'the canary' : 'stable');
