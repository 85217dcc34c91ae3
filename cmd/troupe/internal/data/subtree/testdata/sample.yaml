# Troupe subtree export
/app:
  acl:
    - digest:app:aGFzaA==:cdrwa
    - world:anyone:r
  data: '{"owner":"payments","replicas":3}'
/app/config:
  acl: world:anyone:cdrwa
  version: 4
  data: |
    timeout=30s
    greeting=Grüße

    retries=5
/app/key:
  acl: ip:10.0.0.0/8:r
  base64: AAEC/w==
/app/locks:
  kind: container
  acl: world:anyone:cdrwa
  sequence: 1042
/app/locks/lock-0000001041:
  kind: ephemeral
  acl: world:anyone:cdrwa
  data: ""
/app/token:
  kind: ttl
  ttl: 1h0m0s
  acl: sasl:app:cdrwa
  data: "007"
# End of export
