// The watchdog's inputs in the workflows that `init` writes.
//
// `watchdog-image` needs a digest, and the CLI cannot contain the digest of the image that contains the CLI. The
// workflows therefore read a repository variable, which a printed command sets from the published release.

import type { Cluster } from '../../../base/ports/cluster.ts';
import type { InitInputValues } from './files.ts';

export const WATCHDOG_IMAGE_VARIABLE = 'CANARY_WATCHDOG_IMAGE';
/** This image is only validated. The watchdog's RBAC permissions do not depend on it. */
export const PLACEHOLDER_WATCHDOG_IMAGE = `watchdog@sha256:${'0'.repeat(64)}`;

export const isWatchdogInput = (name: string): boolean => name.startsWith('watchdog-');

const OPENSHIFT_SCC = { apiVersion: 'security.openshift.io/v1', plural: 'securitycontextconstraints' };

/**
 * Returns the defaults for the watchdog's inputs. On OpenShift it returns null unless a flag asks for the watchdog,
 * because the default SCC rejects the watchdog's fixed user, which would fail every release.
 */
export const chooseWatchdogDefaults = async (
  flags: InitInputValues,
  cluster: Pick<Cluster, 'discover'>,
  signal: AbortSignal,
): Promise<InitInputValues | null> => {
  const discovery = await cluster.discover([OPENSHIFT_SCC], signal);
  const isOpenShift = discovery.kind === 'ok' && discovery.value.flat().length > 0;
  if (isOpenShift && !Object.keys(flags).some(isWatchdogInput)) return null;
  return { 'watchdog-image': PLACEHOLDER_WATCHDOG_IMAGE, 'watchdog-service-account': 'canary-watchdog' };
};
