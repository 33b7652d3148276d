// The pod farm is one process that serves HTTP and gRPC for every fake pod in the cluster.
//
// All pod IPs are local addresses of this network namespace, so one listener receives the traffic for all pods, and
// identifies the pod by the destination address. The farm watches Pods and EndpointSlices to learn which pods exist and
// which of them receive traffic.
//
//    node farm.ts --kubeconfig FILE --seed WORD --certificates FOLDER --request-log FILE
//      [--port 8080] [--grpc-port 8081] [--tls-port 8443] [--metrics-port 9102]

import { parseArgs } from 'node:util';
import { createReadyEndpointCache } from './farm/endpoints.ts';
import { createFarmMetricsServer } from './farm/exposition.ts';
import { createFarmGrpcServer } from './farm/grpc.ts';
import { createFarmHttpServer, createFarmTlsServer } from './farm/http.ts';
import { createFarmPods } from './farm/pods.ts';
import { openFarmRequestLog } from './farm/request-log.ts';
import { listAndWatchForever } from './farm/watch.ts';

const { values: options } = parseArgs({
  options: {
    kubeconfig: { type: 'string', default: '' },
    seed: { type: 'string', default: '1' },
    port: { type: 'string', default: '8080' },
    'grpc-port': { type: 'string', default: '8081' },
    'tls-port': { type: 'string', default: '8443' },
    certificates: { type: 'string', default: '.' },
    'request-log': { type: 'string', default: '/dev/null' },
    'metrics-port': { type: 'string', default: '9102' },
  },
});

const endpoints = createReadyEndpointCache();
const pods = createFarmPods(options.seed, endpoints.isListed);
const logRequest = openFarmRequestLog(options['request-log']);
const httpServer = createFarmHttpServer(pods, logRequest);
httpServer.listen(Number(options.port), '0.0.0.0', 4096);
createFarmTlsServer(httpServer, options.certificates).listen(Number(options['tls-port']), '0.0.0.0', 4096);
createFarmGrpcServer(pods, logRequest).listen(Number(options['grpc-port']), '0.0.0.0', 4096);
createFarmMetricsServer(pods, Number(options['metrics-port'])).listen(Number(options['metrics-port']), '0.0.0.0');
await Promise.all([
  listAndWatchForever(options.kubeconfig, '/api/v1/pods', pods),
  listAndWatchForever(options.kubeconfig, '/apis/discovery.k8s.io/v1/endpointslices', endpoints),
]);
