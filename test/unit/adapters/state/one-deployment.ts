import { DEPLOYMENT } from '../../../../src/base/kube/objects.ts';
import { createObjectRef } from '../../../../src/base/kube/refs.ts';
import { startTestHttpServer, type TestHttpServer } from '../../../isolated/http/server.ts';

export const SERVED_DEPLOYMENT_REF = createObjectRef(DEPLOYMENT, 'shop', 'checkout');
export const SERVED_DEPLOYMENT = { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'checkout' } };

/** Starts a mock API server that returns one Deployment to requests whose bearer token `isValid` accepts. */
export const startDeploymentApiServer = (isValid: (token: string) => boolean = () => true): Promise<TestHttpServer> =>
  startTestHttpServer((request, response) => {
    const isAllowed = isValid((request.headers.authorization ?? '').replace('Bearer ', ''));
    response.writeHead(isAllowed ? 200 : 401).end(JSON.stringify(isAllowed ? SERVED_DEPLOYMENT : { kind: 'Status' }));
  });
