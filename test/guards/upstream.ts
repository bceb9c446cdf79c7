/** Repeats the guard tests of this folder with a tenant that runs kube-apiserver. */
import { globSync } from 'node:fs'
import { test } from 'node:test'
import { findUpstream, skipWithout } from '../support/kubernetes.ts'
import { World } from './world.ts'

/** A process can call this once, because it evaluates each module once. */
export async function repeatGuardTests(version: string): Promise<void> {
  const skip = skipWithout(findUpstream(version), `Kubernetes ${version}`)
  if (skip !== false) return void test(`the guards on kube-apiserver ${version}`, { skip })
  World.kubernetesVersion = version
  const files = globSync('*.test.ts', { cwd: import.meta.dirname, exclude: ['upstream-*'] })
  for (const file of files.toSorted()) await import(`./${file}`)
}
