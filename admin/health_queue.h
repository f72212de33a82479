/* admin/health_queue.h - what the health checks remember of the queue, which is costly to read on a large site. */
#ifndef ADMIN_HEALTH_QUEUE_H
#define ADMIN_HEALTH_QUEUE_H

struct queue_census;

struct queue_census *queue_census_create(void);
void queue_census_destroy(struct queue_census **c);

#endif
