export function mergePythonPackage(folder: string): string;
