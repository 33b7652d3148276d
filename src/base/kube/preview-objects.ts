import type { Target } from '../model/target.ts';
import { DEPLOYMENT, SERVICE } from './objects.ts';
import { createObjectRef, type ObjectRef } from './refs.ts';

/**
 * Lists the Service and Deployment that are created for `preview`, the header routing for testers. The list is empty if
 * the preview has no pod of its own.
 */
export const listPreviewObjectRefs = ({
  namespace,
  preview,
}: Pick<Target, 'namespace' | 'preview'>): readonly ObjectRef[] => {
  if (preview?.pod == null) return [];
  return [
    createObjectRef(SERVICE, namespace, preview.pod.service),
    createObjectRef(DEPLOYMENT, namespace, preview.pod.deployment),
  ];
};
