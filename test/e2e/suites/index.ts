import type { E2eSuite } from '../harness/suite.ts';
import { afterIncidentSuite } from './after-incident.ts';
import { badSuite } from './bad.ts';
import { blueGreenSuite } from './blue-green.ts';
import { clustersSuite } from './clusters/index.ts';
import { commandsSuite } from './commands.ts';
import { conformanceSuite } from './conformance.ts';
import { controllersSuite } from './controllers/index.ts';
import { crashSuite } from './crash.ts';
import { deployToolsSuite } from './deploy-tools/index.ts';
import { edgeRoutersSuite } from './edge-routers/index.ts';
import { endpointsSuite } from './endpoints.ts';
import { examplesSuite } from './examples.ts';
import { faultsSuite } from './faults.ts';
import { fieldManagersSuite } from './field-managers.ts';
import { fitnessSuite } from './fitness.ts';
import { gitopsSuite } from './gitops.ts';
import { goodSuite } from './good.ts';
import { grpcSuite } from './grpc.ts';
import { harmSuite } from './harm.ts';
import { headerPatternsSuite } from './header-patterns.ts';
import { jobsSuite } from './jobs.ts';
import { manifestsSuite } from './manifests/index.ts';
import { measuresSuite } from './measures.ts';
import { migrateSuite } from './migrate/index.ts';
import { mirrorSuite } from './mirror.ts';
import { namesSuite } from './names.ts';
import { nginxMetricsSuite } from './nginx-metrics.ts';
import { nginxTutorialSuite } from './nginx-tutorial.ts';
import { previewSuite } from './preview.ts';
import { prometheusSuite } from './prometheus.ts';
import { proxiesSuite } from './proxies/index.ts';
import { raceSuite } from './race.ts';
import { receiversSuite } from './receivers.ts';
import { remoteWriteSuite } from './remote-write.ts';
import { replicasSuite } from './replicas.ts';
import { rightsSuite } from './rights.ts';
import { routersSuite } from './routers/index.ts';
import { routesSuite } from './routes.ts';
import { scrapeSuite } from './scrape.ts';
import { serviceUrlSuite } from './service-url.ts';
import { sessionsSuite } from './sessions/index.ts';
import { signalsSuite } from './signals.ts';
import { storesSuite } from './stores/index.ts';
import { trickleSuite } from './trickle.ts';
import { twoRolloutsSuite } from './two.ts';
import { watchdogSuite } from './watchdog.ts';
import { historiesSuite } from './whole/histories/index.ts';
import { wholeReleaseSuite } from './whole/index.ts';

/** The suites that need the most capacity come first, so that the others can fit in next to them. */
export const ALL_E2E_SUITES: readonly E2eSuite[] = [
  clustersSuite,
  crashSuite,
  watchdogSuite,
  raceSuite,
  commandsSuite,
  jobsSuite,
  endpointsSuite,
  faultsSuite,
  scrapeSuite,
  signalsSuite,
  afterIncidentSuite,
  twoRolloutsSuite,
  measuresSuite,
  receiversSuite,
  fieldManagersSuite,
  harmSuite,
  goodSuite,
  routesSuite,
  badSuite,
  gitopsSuite,
  fitnessSuite,
  grpcSuite,
  rightsSuite,
  replicasSuite,
  namesSuite,
  conformanceSuite,
  serviceUrlSuite,
  prometheusSuite,
  proxiesSuite,
  routersSuite,
  edgeRoutersSuite,
  nginxTutorialSuite,
  previewSuite,
  headerPatternsSuite,
  mirrorSuite,
  sessionsSuite,
  nginxMetricsSuite,
  trickleSuite,
  migrateSuite,
  blueGreenSuite,
  controllersSuite,
  storesSuite,
  remoteWriteSuite,
  examplesSuite,
  manifestsSuite,
  wholeReleaseSuite,
  historiesSuite,
  deployToolsSuite,
];

/**
 * The suites of `.ci/run`, longest first. They need no compiled router, so a new machine has their components in
 * minutes. `.ci/run full` runs every suite.
 */
export const DEFAULT_SUITES: readonly E2eSuite[] = [
  crashSuite,
  goodSuite,
  conformanceSuite,
  harmSuite,
  badSuite,
  signalsSuite,
  manifestsSuite,
];
