# Status writes of a signer, which the generators cannot produce.
- kind: certificates.k8s.io/v1/PodCertificateRequest
  cases:
    - name: issued with no chain
      fixture: true
      steps:
        - method: PUT
          path: /apis/certificates.k8s.io/v1/namespaces/p-podcertificaterequests/podcertificaterequests/stored/status?dryRun=All
          body:
            apiVersion: certificates.k8s.io/v1
            kind: PodCertificateRequest
            metadata: { name: stored, resourceVersion: $RV }
            status: { conditions: [{ type: Issued, status: "True", reason: R, message: m, lastTransitionTime: "2020-01-01T00:00:00Z" }], certificateChain: "" }
    - name: issued with another block
      fixture: true
      steps:
        - method: PUT
          path: /apis/certificates.k8s.io/v1/namespaces/p-podcertificaterequests/podcertificaterequests/stored/status?dryRun=All
          body:
            apiVersion: certificates.k8s.io/v1
            kind: PodCertificateRequest
            metadata: { name: stored, resourceVersion: $RV }
            status: { conditions: [{ type: Issued, status: "True", reason: R, message: m, lastTransitionTime: "2020-01-01T00:00:00Z" }], certificateChain: "-----BEGIN CERTIFICATE REQUEST-----\nAAAA\n-----END CERTIFICATE REQUEST-----\n" }
    - name: issued with no certificate
      fixture: true
      steps:
        - method: PUT
          path: /apis/certificates.k8s.io/v1/namespaces/p-podcertificaterequests/podcertificaterequests/stored/status?dryRun=All
          body:
            apiVersion: certificates.k8s.io/v1
            kind: PodCertificateRequest
            metadata: { name: stored, resourceVersion: $RV }
            status: { conditions: [{ type: Issued, status: "True", reason: R, message: m, lastTransitionTime: "2020-01-01T00:00:00Z" }], certificateChain: "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n" }
    - name: issued with another key
      fixture: true
      steps:
        - method: PUT
          path: /apis/certificates.k8s.io/v1/namespaces/p-podcertificaterequests/podcertificaterequests/stored/status?dryRun=All
          body:
            apiVersion: certificates.k8s.io/v1
            kind: PodCertificateRequest
            metadata: { name: stored, resourceVersion: $RV }
            status: { conditions: [{ type: Issued, status: "True", reason: R, message: m, lastTransitionTime: "2020-01-01T00:00:00Z" }], certificateChain: "-----BEGIN CERTIFICATE-----\nMIIBiDCCAS2gAwIBAgIUDc26hu0DEuwa55SCUqMLotydn9cwCgYIKoZIzj0EAwIw\nDDEKMAgGA1UEAwwBeDAeFw0yNjExMjkxOTU4MTNaFw0yNjExMzAxOTU4MTNaMAwx\nCjAIBgNVBAMMAXgwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNCAAS0+uFoZOpAlNy/\n4jhoIGHkgay6j6vXPUduXkZMBISM+FayBN2UCTPQ8AAqNT4W3fT64WmJnCIdawEB\nqdSnQhfto20wazAdBgNVHQ4EFgQUUcNCqDjHv9za0DQ671ZggX4wbxkwHwYDVR0j\nBBgwFoAUUcNCqDjHv9za0DQ671ZggX4wbxkwDwYDVR0TAQH/BAUwAwEB/zAYBgNV\nHREEETAPggUuYS4uYoEGbm9ib2R5MAoGCCqGSM49BAMCA0kAMEYCIQDdKIYew8L/\nnk9HG64h0n07ICGCiKJYuVq9o1IeBy2WZAIhAKy9oix1klWs9ywOC+1QZp05gKyV\nO7ba0KhK79WFNsz+\n-----END CERTIFICATE-----\n" }
    - name: issued with no outcome
      fixture: true
      steps:
        - method: PUT
          path: /apis/certificates.k8s.io/v1/namespaces/p-podcertificaterequests/podcertificaterequests/stored/status?dryRun=All
          body:
            apiVersion: certificates.k8s.io/v1
            kind: PodCertificateRequest
            metadata: { name: stored, resourceVersion: $RV }
            status: { certificateChain: x }
