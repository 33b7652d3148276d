import type { SnapshotEntry } from '../../../conformance/world.ts';
import type { EchoPods, TlsKeyPair } from './pods.ts';
import type { ProxyProgram } from './programs.ts';
import type { ProbeRequest } from './users.ts';

export const PROXY_HOST = 'shop.example';

/** A user's route with one setting under test, and the proxy that its controller runs. */
export interface ProxyCase {
  /** The router and the setting, such as `f5: a route that ends in /`. */
  readonly name: string;
  readonly program: ProxyProgram;
  readonly router: 'f5' | 'openshift';
  /** The route that the release changes. */
  readonly route: SnapshotEntry['ref'];
  /** All objects that the controller reads for this host. */
  readonly objects: readonly SnapshotEntry[];
  readonly render: (
    objects: readonly SnapshotEntry['object'][],
    pods: EchoPods,
    port: number,
    folder: string,
  ) => string;
  /** The pods' key and certificate. Set only if the pods serve TLS. */
  readonly keys?: TlsKeyPair;
  readonly isTls?: boolean;
  /** Probe requests that are sent before, during and after the release. Their responses must stay the same. */
  readonly probes: readonly ProbeRequest[];
  /** True if a user is pinned to one stable pod, and must stay on it. */
  readonly keepsPod?: boolean;
  /** The path that the steady traffic requests. These requests are counted. Unset if the case has no steady traffic. */
  readonly path?: string;
  /** The route's other Services, with the share of traffic (0 to 1) that each must keep throughout. */
  readonly others?: Readonly<Record<string, number>>;
  /** True if a case with steady traffic also runs in the short form. */
  readonly isShort?: boolean;
  /** Matches the warning that announces a change that users will notice. */
  readonly expectedWarning?: RegExp;
}
