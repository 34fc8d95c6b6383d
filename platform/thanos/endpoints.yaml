# Whom Query asks. https://thanos.io/tip/components/query.md/
endpoints:
  - address: dns+thanos-stores:10901
  #- address: 192.168.10.230:10901  # the Service thanos-share of another cluster
