import type { ExternalController } from '../../ports/external-controller.ts';
import { argo } from './argo/argo.ts';
import { devtron } from './argo/devtron.ts';
import { flagger } from './flagger/flagger.ts';

/** The first that owns an object has it: a fork stands before its origin. */
export const CONTROLLERS: readonly ExternalController[] = [flagger, devtron, argo];
