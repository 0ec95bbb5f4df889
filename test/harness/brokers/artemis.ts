import { execFile } from 'node:child_process';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { freePorts } from '../free-ports.ts';
import { ARTEMIS_HOME } from '../programs.ts';
import { temporaryFolder } from '../start-swarmkeeper.ts';
import { BrokerProcess, JAVA_OPTIONS, LOGIN, launch, type TestBroker, writeLogin } from './broker.ts';

export interface ArtemisBroker extends TestBroker {
  /** `amqps://localhost:PORT`; undefined without `tls`. */
  readonly tlsUrl: string | undefined;
  /** The certificate of the broker, as PEM. */
  readonly certificate: string | undefined;
}

export async function startArtemis({ tls = false, host = '127.0.0.1' } = {}): Promise<ArtemisBroker> {
  const folder = await temporaryFolder();
  const [port, tlsPort] = freePorts(2);
  const etc = join(folder.path, 'etc');
  await mkdir(etc);
  const certificate = tls ? await makeCertificate(etc) : undefined;
  const acceptors = [
    `<acceptor name="amqp">tcp://${host}:${port}?protocols=AMQP</acceptor>`,
    ...(tls
      ? [
          `<acceptor name="amqps">tcp://127.0.0.1:${tlsPort}?protocols=AMQP;sslEnabled=true;keyStorePath=${join(etc, KEY_STORE)};keyStorePassword=${STORE_PASSWORD}</acceptor>`,
        ]
      : []),
  ];
  const files = {
    'broker.xml': brokerXml(acceptors),
    'bootstrap.xml': `<broker xmlns="http://activemq.apache.org/schema"><jaas-security domain="activemq"/><server configuration="file:${join(etc, 'broker.xml')}"/></broker>`,
    'management.xml': '<management-context xmlns="http://activemq.apache.org/schema"/>',
    'login.config': LOGIN_CONFIG,
    'artemis-users.properties': [LOGIN, STRANGER].map(({ user, password }) => `${user} = ${password}\n`).join(''),
    'artemis-roles.properties': `members = ${LOGIN.user}\n`,
    'log4j2.properties': LOG_CONFIG,
  };
  await Promise.all(Object.entries(files).map(([name, text]) => writeFile(join(etc, name), text)));
  const options = {
    'java.security.auth.login.config': join(etc, 'login.config'),
    'log4j2.configurationFile': join(etc, 'log4j2.properties'),
    'artemis.home': ARTEMIS_HOME,
    'artemis.instance': folder.path,
    'artemis.instance.etc': etc,
    'data.dir': join(folder.path, 'data'),
    'java.io.tmpdir': folder.path,
  };
  const args = [
    ...JAVA_OPTIONS,
    ...Object.entries(options).map(([name, value]) => `-D${name}=${value}`),
    ...['-classpath', join(ARTEMIS_HOME, 'lib', 'artemis-boot.jar')],
    ...['org.apache.activemq.artemis.boot.Artemis', 'run'],
  ];
  const server = new BrokerProcess(port, () => launch('java', args));
  const dispose = async () => {
    await server.stop();
    await folder[Symbol.asyncDispose]();
  };
  await server.start().catch(async (error) => {
    await dispose();
    throw error;
  });
  return {
    url: `amqp://127.0.0.1:${port}`,
    port,
    tlsUrl: tls ? `amqps://localhost:${tlsPort}` : undefined,
    certificate,
    login: LOGIN,
    loginFile: await writeLogin(folder.path),
    stop: (signal) => server.stop(signal),
    start: () => server.start(),
    signal: (signal) => server.signal(signal),
    [Symbol.asyncDispose]: dispose,
  };
}

/** The broker loses messages to these topics when several wait. */
const LOSSY_TOPICS = 'swarmkeeper.lossy.member.#';
/** This user may log in, but may not use any topic. */
export const STRANGER = { user: 'stranger', password: 'nobody' } as const;
const KEY_STORE = 'broker.p12';
const STORE_PASSWORD = 'changeit';

/** Creates a key and a self-signed certificate for `localhost`. Returns the certificate as PEM. */
async function makeCertificate(folder: string): Promise<string> {
  const run = promisify(execFile);
  const store = [
    '-J-XX:TieredStopAtLevel=1',
    '-J-XX:+UseSerialGC',
    '-keystore',
    join(folder, KEY_STORE),
    '-storepass',
    STORE_PASSWORD,
    '-alias',
    'broker',
  ];
  const name = ['-dname', 'CN=localhost', '-ext', 'san=dns:localhost', '-validity', '2'];
  await run('keytool', ['-genkeypair', '-keyalg', 'EC', '-storetype', 'PKCS12', ...store, ...name]);
  const file = join(folder, 'broker.pem');
  await run('keytool', ['-exportcert', '-rfc', '-file', file, ...store]);
  return await readFile(file, 'utf8');
}

/** Artemis's own default settings, except that nothing is stored on disk and there is no JMX. */
function brokerXml(acceptors: readonly string[]): string {
  const rights = [
    'createNonDurableQueue',
    'deleteNonDurableQueue',
    'createAddress',
    'deleteAddress',
    'consume',
    'send',
  ];
  return `<configuration xmlns="urn:activemq"><core xmlns="urn:activemq:core">
  <name>test</name>
  <persistence-enabled>false</persistence-enabled>
  <jmx-management-enabled>false</jmx-management-enabled>
  <acceptors>${acceptors.join('')}</acceptors>
  <security-settings><security-setting match="swarmkeeper.#">
    ${rights.map((type) => `<permission type="${type}" roles="members"/>`).join('\n    ')}
  </security-setting></security-settings>
  <address-settings><address-setting match="${LOSSY_TOPICS}">
    <max-size-bytes>100000</max-size-bytes>
    <address-full-policy>DROP</address-full-policy>
  </address-setting></address-settings>
</core></configuration>`;
}

const LOGIN_CONFIG = `activemq {
  org.apache.activemq.artemis.spi.core.security.jaas.PropertiesLoginModule required
    org.apache.activemq.jaas.properties.user="artemis-users.properties"
    org.apache.activemq.jaas.properties.role="artemis-roles.properties";
};`;

const LOG_CONFIG = `rootLogger.level = WARN
rootLogger.appenderRef.console.ref = console
appender.console.type = Console
appender.console.name = console
appender.console.layout.type = PatternLayout
appender.console.layout.pattern = %d %-5level [%logger] %msg%n
`;
