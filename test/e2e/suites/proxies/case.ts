import type { Placed } from '../../../conformance/world.ts';
import type { KeyPair, Pods } from './pods.ts';
import type { Program } from './programs.ts';
import type { Question } from './users.ts';

export const HOST = 'shop.example';

/** An object of a user's with one setting that matters, and the proxy that its controller runs. */
export interface ProxyCase {
  /** Router and setting: `f5: a route that ends in /`. */
  readonly name: string;
  readonly program: Program;
  readonly router: 'f5' | 'openshift';
  /** What the route is, for the release. */
  readonly route: Placed['ref'];
  /** Everything that the controller reads for this host. */
  readonly objects: readonly Placed[];
  readonly render: (objects: readonly Placed['object'][], pods: Pods, port: number, folder: string) => string;
  /** Of the pods, where they speak TLS. */
  readonly keys?: KeyPair;
  readonly isTls?: boolean;
  /** Asked before, during and after the release: what comes back has to be the same. */
  readonly questions: readonly Question[];
  /** Whether a user has one pod of stable's, and has to keep it. */
  readonly keepsPod?: boolean;
  /** What steady users ask for all the time: their requests are counted. */
  readonly path?: string;
  /** Other Services, with the share that each has all the time, 0 to 1. */
  readonly others?: Readonly<Record<string, number>>;
  /** Has its steady users in the short form too. */
  readonly isShort?: boolean;
  /** What users notice is told of in a warning with these words. */
  readonly told?: RegExp;
}
