/** Returns the variables that Kubernetes gives each pod for a Service with one port, named `http`. */
export function listServiceVariables(service: string): Record<string, string> {
  const variables = {
    SERVICE_HOST: '10.0.0.11',
    SERVICE_PORT: '8320',
    SERVICE_PORT_HTTP: '8320',
    PORT: 'tcp://10.0.0.11:8320',
    PORT_8320_TCP: 'tcp://10.0.0.11:8320',
    PORT_8320_TCP_PROTO: 'tcp',
    PORT_8320_TCP_PORT: '8320',
    PORT_8320_TCP_ADDR: '10.0.0.11',
  };
  return Object.fromEntries(Object.entries(variables).map(([name, value]) => [`${service}_${name}`, value]));
}
